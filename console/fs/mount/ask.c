#include "console/fs/mount/ask.h"

#include "common/clock.h"
#include "console/fs/mount/load.h"
#include "console/fs/mount/lookup.h"
#include "console/fs/mount/pages.h"

#include <errno.h>
#include <stdlib.h>
#include <sys/stat.h>

struct mount_request *ask_new(fuse_req_t req, ask_answer *answer)
{
	const struct fuse_ctx *who = fuse_req_ctx(req);
	struct mount_request *a = calloc(1, sizeof *a);

	if (!a) {
		fuse_reply_err(req, ENOMEM);
		return NULL;
	}
	atomic_init(&a->refs, 1);
	a->req = req;
	a->mount = fuse_req_userdata(req);
	a->caller = (struct opener){.uid = who->uid, .gid = who->gid, .thread = who->pid};
	a->answer = answer;
	return a;
}

void ask_put(struct mount_request *a)
{
	if (atomic_fetch_sub(&a->refs, 1) > 1)
		return;
	if (a->inode)
		inode_put(a->inode);
	free(a);
}

static void answered(void *ctx, int status, const struct fs_reply *replies, size_t n,
		     const struct err *why)
{
	struct mount_request *a = ctx;

	if (status)
		a->answer(a, volume_errno(why), NULL, 0);
	else
		a->answer(a, replies[0].error, replies, n);
	ask_put(a);
}

void ask_start(struct mount_request *a, const struct fs_op *ops, size_t n)
{
	struct err e = {0};

	atomic_fetch_add(&a->refs, 1);
	a->learning.asked_us = clock_mono_us();
	if (volume_start(a->mount->volume, ops, n, VOLUME_NEWEST, answered, a, &e))
		answered(a, e.code, NULL, 0, &e);
}

void ask_fail(struct mount_request *a, int error)
{
	if (error == ENOENT || error == ESTALE) {
		error = ESTALE;
		lookup_forget(a->mount, a->caller.thread);
	}
	fuse_reply_err(a->req, error);
}

/* --- attributes --- */

static void resume(struct inode_waiter *w)
{
	struct mount_request *a = (struct mount_request *)w;

	a->then(a);
	ask_put(a);
}

bool ask_learn(struct mount_request *a, uint64_t ino, const struct fs_attr *attr,
	       const struct fs_reply *map, void (*then)(struct mount_request *a))
{
	struct learning *l = &a->learning;
	enum learned how = LEARNED;

	l->attr = *attr;
	l->attr.ino = ino;
	if (a->inode && a->inode->ino != ino) {
		inode_put(a->inode);
		a->inode = NULL;
	}
	if (S_ISREG(attr->mode) && !a->inode && !(a->inode = inode_get(a->mount, ino, true))) {
		ask_fail(a, ENOMEM);
		return true;
	}
	if (a->inode) {
		struct inode *i = a->inode;
		pthread_mutex_lock(&i->lock);
		how = inode_learn(i, attr, l->asked_us);
		if (how == LEARNED && map)
			load_take_map(i, map, 0, LOAD_WINDOW_BYTES);
		if (how == LEARN_LATER) {
			atomic_fetch_add(&a->refs, 1);
			a->then = then;
			l->waiting.done = resume;
			inode_ready(&l->waiting, 0, &i->learning);
		}
		pthread_mutex_unlock(&i->lock);
	}
	if (how == LEARNED)
		then(a);
	return how != LEARN_NEVER;
}

void ask_learn_change(struct mount_request *a, const struct fs_attr *attr,
		      void (*then)(struct mount_request *a))
{
	pthread_mutex_lock(&a->inode->lock);
	if (!a->inode->learned_us)
		inode_adopt(a->inode, attr, a->learning.asked_us, false);
	pthread_mutex_unlock(&a->inode->lock);
	inode_date_change(a->mount, a->inode->ino);
	ask_learn(a, a->inode->ino, attr, NULL, then);
}

static struct timespec time_of(int64_t ns)
{
	int64_t seconds = ns / 1000000000, rest = ns % 1000000000;

	return rest < 0 ? (struct timespec){seconds - 1, rest + 1000000000}
			: (struct timespec){seconds, rest};
}

struct fuse_entry_param ask_entry_of(const struct fs_attr *attr, double fresh_s)
{
	return (struct fuse_entry_param){
		.ino = attr->ino,
		.attr_timeout = fresh_s,
		.entry_timeout = S_ISDIR(attr->mode) ? fresh_s : 0,
		.attr = {.st_ino = attr->ino,
			 .st_mode = attr->mode,
			 .st_nlink = attr->nlink,
			 .st_uid = attr->uid,
			 .st_gid = attr->gid,
			 .st_rdev = attr->rdev,
			 .st_size = (off_t)attr->size,
			 .st_blksize = 128 << 10,
			 .st_blocks = (blkcnt_t)((attr->stored + 511) / 512),
			 .st_atim = time_of(attr->atime_ns),
			 .st_mtim = time_of(attr->mtime_ns),
			 .st_ctim = time_of(attr->ctime_ns)},
	};
}

double ask_fresh_s(uint64_t asked_us)
{
	uint64_t age_us = clock_mono_us() - asked_us;

	return age_us < MOUNT_FRESH_US ? (double)(MOUNT_FRESH_US - age_us) / 1e6 : 0;
}

/* A larger size must not reach the kernel while it may have a padded page (pages.h). Returns
 * whether the reply waits for that. A truncation cannot wait: the kernel writes back no mapped page
 * during it. */
static bool extends_first(struct mount_request *a)
{
	bool padded = a->inode->padded_from != UINT64_MAX || a->inode->bypassing;

	a->learning.waiting.done = resume;
	if (!padded || a->op.has & FS_HAS_LENGTH ||
	    !pages_extend(a->inode, UINT64_MAX, &a->learning.waiting))
		return false;
	atomic_fetch_add(&a->refs, 1);
	return true;
}

void ask_reply(struct mount_request *a, void (*send)(struct mount_request *a))
{
	const struct learning *l = &a->learning;
	struct inode *i = a->inode;
	bool waits = false;

	a->then = send;
	inode_date_use(a->mount, i ? i->ino : l->attr.ino);
	if (i) {
		pthread_mutex_lock(&i->lock);
		a->entry = ask_entry_of(&i->attr, inode_has_appends(i) ? 0 : inode_fresh_s(i));
		waits = extends_first(a);
		pthread_mutex_unlock(&i->lock);
	} else {
		a->entry = ask_entry_of(&l->attr, ask_fresh_s(l->asked_us));
		/* Not a regular file, so the kernel cuts no reads at an outdated size. It is enough
		 * that it does not cache the attributes. */
		if (inode_changed_since(a->mount, l->attr.ino, l->asked_us))
			a->entry.attr_timeout = 0;
	}
	if (!waits)
		send(a);
}

static void send_entry(struct mount_request *a)
{
	fuse_reply_entry(a->req, &a->entry);
}

static void send_attr(struct mount_request *a)
{
	fuse_reply_attr(a->req, &a->entry.attr, a->entry.attr_timeout);
}

void ask_reply_entry(struct mount_request *a)
{
	ask_reply(a, send_entry);
}

void ask_reply_attr(struct mount_request *a)
{
	ask_reply(a, send_attr);
}
