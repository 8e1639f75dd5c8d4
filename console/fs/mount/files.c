/* Operations on open files, other than write: open, read, close, fsync, fallocate. */
#include "console/fs/mount/operations.h"

#include "console/fs/mount/ask.h"
#include "console/fs/mount/handle.h"
#include "console/fs/mount/load.h"
#include "console/fs/mount/locks.h"
#include "console/fs/mount/lookup.h"
#include "console/fs/mount/save.h"

#include <errno.h>
#include <linux/falloc.h>
#include <stdlib.h>
#include <string.h>

/* --- open --- */

static void reply_open(struct mount_request *a)
{
	handle_open(a->req, a->inode, a->caller.flags, NULL);
}

/* With a->name, it also asks whether that name still leads to the file. */
static void ask_open(struct mount_request *a)
{
	struct fs_op ops[2] = {
		{.verb = FS_MAP, .ino = a->number, .length = LOAD_WINDOW_BYTES},
		{.verb = FS_FIND, .ino = a->to, .name = slice_str(a->name)},
	};

	ops[1].session = volume_last_session(a->mount->volume);
	ask_start(a, ops, a->name[0] ? 2 : 1);
}

/* Does the name still lead to the same, unchanged file? The kernel has taken the size, and checked
 * the permissions, from prefetched attributes. */
static bool is_as_listed(const struct mount_request *a, const struct fs_reply *found)
{
	return !found->error && found->attr.ino == a->ino &&
	       found->attr.ctime_ns == a->learning.attr.ctime_ns;
}

static void answer_open(struct mount_request *a, int error, const struct fs_reply *r, size_t n)
{
	struct inode *i = a->inode;

	if (n == 2 && !is_as_listed(a, &r[1])) {
		ask_fail(a, ESTALE);
		return;
	}
	if (!error) {
		if (!ask_learn(a, a->ino, &r->attr, r, reply_open))
			ask_open(a);
		return;
	}
	/* A removed file can be opened through /proc, or after a lookup that came just before. */
	pthread_mutex_lock(&i->lock);
	bool known = error == ENOENT && i->learned_us && (i->handles || i->known_to == UINT64_MAX);
	if (known)
		inode_is_gone(i);
	pthread_mutex_unlock(&i->lock);
	if (known)
		reply_open(a);
	else
		ask_fail(a, error);
}

static void start_open(struct mount_request *a)
{
	struct mount_lookup last;

	lookup_last(a->mount, a->caller.thread, true, &last);
	bool same = last.attr.ino == a->ino, done = false;
	if (same && last.source == LOOKUP_ASKED && last.data) {
		struct fs_reply map = {.attr = last.attr,
				       .data = slice_of(last.data->data, last.data->size_bytes)};
		a->learning.asked_us = last.asked_us;
		done = ask_learn(a, a->ino, &last.attr, &map, reply_open);
	} else if (same && last.source == LOOKUP_AHEAD_OF_TIME) {
		a->to = last.parent;
		strcpy(a->name, last.name);
		a->learning.attr = last.attr;
	}
	blob_unref(last.data);
	if (done)
		return;
	a->number = save_id(a->mount, a->ino);
	ask_open(a);
}

static void op_open(fuse_req_t req, fuse_ino_t ino, struct fuse_file_info *fi)
{
	struct mount_request *a = ask_new(req, answer_open);
	struct err e = {0};

	if (!a)
		return;
	uint64_t session = volume_last_session(a->mount->volume);
	a->ino = ino;
	a->caller.flags = fi->flags;
	a->inode = inode_get(a->mount, ino, true);
	if (!a->inode) {
		ask_fail(a, ENOMEM);
	} else if (handle_writes(fi->flags) && volume_session(a->mount->volume, &session, &e)) {
		ask_fail(a, volume_errno(&e));
	} else {
		locks_check_inode(a->inode, session); /* so that the new handle is not affected */
		start_open(a);
	}
	ask_put(a);
}

/* --- close and fsync --- */

struct ending {
	struct inode_waiter waiting;
	fuse_req_t req;
	struct handle *handle;
	bool closes;
	uint64_t owner;
	int error;
};

static void answer_end(void *ctx)
{
	struct ending *e = ctx;

	fuse_reply_err(e->req, e->error);
	free(e);
}

static void ended(struct inode_waiter *w)
{
	struct ending *e = (struct ending *)w;
	struct handle *h = e->handle;
	struct inode *i = h->inode;

	if (w->error)
		e->error = w->error;
	pthread_mutex_lock(&i->lock);
	if (handle_writes(h->flags) &&
	    i->errors != (e->closes ? h->errors_begin : h->errors_synced))
		e->error = i->error;
	h->errors_written = h->errors_synced = i->errors;
	pthread_mutex_unlock(&i->lock);
	if (e->closes)
		locks_close(h, e->owner, answer_end, e);
	else
		answer_end(e);
}

static void end(fuse_req_t req, struct fuse_file_info *fi, bool closes)
{
	struct ending *e = calloc(1, sizeof *e);
	struct handle *h = handle_of(fi);
	struct inode_waiter *ready = NULL;

	if (!e) {
		fuse_reply_err(req, ENOMEM);
		return;
	}
	*e = (struct ending){.waiting.done = ended,
			     .req = req,
			     .handle = h,
			     .closes = closes,
			     .owner = fi->lock_owner,
			     .error = locks_check(h, 0)};
	if (closes && !handle_writes(h->flags)) {
		ended(&e->waiting);
		return;
	}
	pthread_mutex_lock(&h->inode->lock);
	h->inode->created = false;
	save_wait(h->inode, &e->waiting, &ready);
	pthread_mutex_unlock(&h->inode->lock);
	inode_tell(ready);
}

static void op_flush(fuse_req_t req, fuse_ino_t ino, struct fuse_file_info *fi)
{
	(void)ino;
	end(req, fi, true);
}

static void op_fsync(fuse_req_t req, fuse_ino_t ino, int datasync, struct fuse_file_info *fi)
{
	(void)ino, (void)datasync;
	end(req, fi, false);
}

static void op_release(fuse_req_t req, fuse_ino_t ino, struct fuse_file_info *fi)
{
	struct handle *h = handle_of(fi);

	(void)ino;
	locks_release(h);
	handle_close(h);
	fuse_reply_err(req, 0);
}

/* --- bytes --- */

static void op_read(fuse_req_t req, fuse_ino_t ino, size_t size, off_t offset,
		    struct fuse_file_info *fi)
{
	struct handle *h = handle_of(fi);
	int error = locks_check(h, 0);

	(void)ino;
	if (error)
		fuse_reply_err(req, error);
	else
		load_start(req, h->inode, (uint64_t)offset, size, h->direct);
}

static void reply_done(struct mount_request *a)
{
	fuse_reply_err(a->req, 0);
}

/* For a file that the cluster no longer has: punches a->op's range, and grows to a->number. */
static int allocate_here(struct mount_request *a)
{
	struct inode *i = a->inode;

	pthread_mutex_lock(&i->lock);
	inode_is_gone(i);
	bool done = extents_reserve(&i->extents, i->extents.n + 1);
	if (done && a->op.length)
		extents_clear(&i->extents, a->op.offset, a->op.offset + a->op.length);
	if (done && a->number > i->cluster.size)
		i->cluster.size = a->number;
	inode_project(i);
	pthread_mutex_unlock(&i->lock);
	return done ? 0 : ENOMEM;
}

static void answer_allocate(struct mount_request *a, int error, const struct fs_reply *r, size_t n)
{
	if (!error)
		error = r[n - 1].error;
	if (error == ENOENT)
		fuse_reply_err(a->req, allocate_here(a));
	else if (error)
		ask_fail(a, error == ESTALE ? EIO : error);
	else
		ask_learn_change(a, &r[n - 1].attr, reply_done);
}

static void op_fallocate(fuse_req_t req, fuse_ino_t ino, int mode, off_t offset, off_t length,
			 struct fuse_file_info *fi)
{
	struct handle *h = handle_of(fi);
	struct inode *i = h->inode;
	struct fs_op ops[2];
	size_t n = 0;

	(void)ino;
	int error = mode & ~(FALLOC_FL_KEEP_SIZE | FALLOC_FL_PUNCH_HOLE | FALLOC_FL_ZERO_RANGE)
			    ? EOPNOTSUPP
			    : locks_check(h, 0);
	if (!error)
		error = save_now(i);
	pthread_mutex_lock(&i->lock);
	struct fs_op op = {.ino = i->id, .session = i->lock_session};
	pthread_mutex_unlock(&i->lock);
	if (mode & (FALLOC_FL_PUNCH_HOLE | FALLOC_FL_ZERO_RANGE)) {
		ops[n] = op;
		ops[n].verb = FS_PUNCH;
		ops[n].offset = (uint64_t)offset;
		ops[n++].length = (uint64_t)length;
	}
	if (!(mode & FALLOC_FL_KEEP_SIZE)) {
		ops[n] = op;
		ops[n].verb = FS_GROW;
		ops[n++].length = (uint64_t)offset + (uint64_t)length;
	}
	/* No space is reserved, so there may be nothing to do. */
	if (error || n == 0) {
		fuse_reply_err(req, error);
		return;
	}
	struct mount_request *a = ask_new(req, answer_allocate);
	if (!a)
		return;
	a->inode = inode_ref(i);
	if (ops[0].verb == FS_PUNCH)
		a->op = ops[0];
	if (ops[n - 1].verb == FS_GROW)
		a->number = ops[n - 1].length;
	ask_start(a, ops, n);
	ask_put(a);
}

void files_operations(struct fuse_lowlevel_ops *ops)
{
	ops->open = op_open;
	ops->release = op_release;
	ops->flush = op_flush;
	ops->fsync = op_fsync;
	ops->read = op_read;
	ops->fallocate = op_fallocate;
}
