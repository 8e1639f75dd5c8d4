#include "console/fs/mount/create.h"

#include "common/clock.h"
#include "console/fs/mount/ask.h"
#include "console/fs/mount/dirs.h"
#include "console/fs/mount/handle.h"
#include "console/fs/mount/lookup.h"
#include "console/fs/mount/load.h"

#include <errno.h>
#include <string.h>
#include <sys/stat.h>

bool create_may_open(const struct opener *who, const struct fs_attr *attr)
{
	bool writes = handle_writes(who->flags) || who->flags & O_TRUNC;
	uint32_t needs =
		(writes ? S_IWOTH : 0) | ((who->flags & O_ACCMODE) != O_WRONLY ? S_IROTH : 0);
	uint32_t has = who->uid == attr->uid   ? attr->mode >> 6
		       : who->gid == attr->gid ? attr->mode >> 3
					       : attr->mode >> 3 & attr->mode;

	return who->uid == 0 || ((has & needs) == needs && !(attr->mode & (S_ISUID | S_ISGID)));
}

static void send_create(struct mount_request *a)
{
	/* For O_TMPFILE the kernel decrements the link count, so report 1 instead of 0. */
	if (a->op.verb == FS_MAKE_UNNAMED)
		a->entry.attr.st_nlink = 1;
	handle_open(a->req, a->inode, a->caller.flags, &a->entry);
}

static void reply_create(struct mount_request *a)
{
	ask_reply(a, send_create);
}

/* With the inode's lock. */
static void note_created(struct mount_request *a, const struct fs_attr *attr, uint64_t asked_us)
{
	struct inode *i = a->inode;

	inode_adopt(i, attr, asked_us, false);
	i->created = true;
	i->bare_us = asked_us;
	i->uncached_from = 0;
	i->making.opener = a->caller;
	i->making.parent = a->op.ino;
	strcpy(i->making.name, a->name);
}

/* --- at once --- */

static void ask_make(struct mount_request *a);

/* The name exists, and may be opened. */
static void answer_existing(struct mount_request *a, int error, const struct fs_reply *r, size_t n)
{
	(void)n;
	if (error && error != ENOENT)
		ask_fail(a, error);
	else if (error || !ask_learn(a, r->attr.ino, &r->attr, r, reply_create))
		ask_make(a);
}

/* ESTALE makes the kernel resolve the path again and open the file itself. It does that only once,
 * so it is the last resort. */
static void open_existing(struct mount_request *a, const struct fs_attr *attr)
{
	struct inode *open = inode_get(a->mount, attr->ino, false);
	struct fs_op ops[2] = {
		{.verb = FS_SET, .ino = attr->ino, .has = FS_HAS_LENGTH},
		{.verb = FS_MAP, .ino = attr->ino, .length = LOAD_WINDOW_BYTES},
	};
	bool shared = open && open != a->inode;

	if (open)
		inode_put(open);
	if (shared || !create_may_open(&a->caller, attr)) {
		ask_fail(a, ESTALE);
		return;
	}
	a->answer = answer_existing;
	ask_start(a, &ops[a->caller.flags & O_TRUNC ? 0 : 1], 1);
}

static void answer_make(struct mount_request *a, int error, const struct fs_reply *r, size_t n)
{
	bool named = a->op.verb == FS_MAKE;
	uint64_t asked_us = a->learning.asked_us;
	struct mount *m = a->mount;

	(void)n;
	if (error) {
		ask_fail(a, error == EEXIST && !(a->caller.flags & O_EXCL) ? ESTALE : error);
		return;
	}
	if (named && !r->number) {
		open_existing(a, &r->attr);
		return;
	}
	if (named) {
		dirs_changed(m, &r[1].attr, NULL, a->name, asked_us);
		lookup_created(m, a->caller.thread, a->op.ino, asked_us);
	}
	if (a->inode)
		inode_put(a->inode);
	a->inode = inode_get(m, r->attr.ino, true);
	if (!a->inode) {
		ask_fail(a, ENOMEM);
		return;
	}
	pthread_mutex_lock(&a->inode->lock);
	note_created(a, &r->attr, asked_us);
	a->inode->held = !named;
	pthread_mutex_unlock(&a->inode->lock);
	reply_create(a);
}

static void ask_make(struct mount_request *a)
{
	struct fs_op ops[2] = {a->op, {.verb = FS_STAT, .ino = a->op.ino}};

	ops[0].name = slice_str(a->name);
	a->answer = answer_make;
	ask_start(a, ops, 2);
}

/* --- later --- */

static bool may_wait(struct mount_request *a, struct fs_attr *ret_dir)
{
	struct mount_lookup last;

	lookup_last(a->mount, a->caller.thread, false, &last);
	return (a->caller.flags & (O_TRUNC | O_EXCL | O_APPEND)) == O_TRUNC &&
	       handle_writes(a->caller.flags) && last.source == LOOKUP_KNOWN && !last.attr.ino &&
	       last.parent == a->op.ino && strcmp(last.name, a->name) == 0 &&
	       dirs_attr(a->mount, a->op.ino, ret_dir) &&
	       (a->caller.uid == 0 ||
		(a->caller.uid == ret_dir->uid && !(ret_dir->mode & S_IWOTH)));
}

/* Creates the file only in this mount, and replies; a later save creates it on the cluster. false:
 * the creation cannot be deferred. */
static bool make_later(struct mount_request *a, uint64_t session)
{
	struct fs_attr directory;
	int64_t now_ns = inode_now_ns();
	uint64_t ino;

	if (!may_wait(a, &directory) || volume_inode(a->mount->volume, &ino, NULL) ||
	    !(a->inode = inode_get(a->mount, ino, true)))
		return false;
	struct fs_attr attr = {
		.ino = ino,
		.flags = FS_INLINE,
		.mode = a->op.mode,
		.uid = a->op.uid,
		.gid = directory.mode & S_ISGID ? directory.gid : a->op.gid,
		.nlink = 1,
		.atime_ns = now_ns,
		.mtime_ns = now_ns,
		.ctime_ns = now_ns,
	};
	pthread_mutex_lock(&a->inode->lock);
	note_created(a, &attr, clock_mono_us());
	dirs_making(a->mount, a->inode);
	inode_changed(a->inode, session);
	pthread_mutex_unlock(&a->inode->lock);
	reply_create(a);
	return true;
}

static void op_create(fuse_req_t req, fuse_ino_t parent, const char *name, mode_t mode,
		      struct fuse_file_info *fi)
{
	bool named = strcmp(name, "/") != 0;
	struct mount_request *a = ask_new(req, answer_make);
	struct err e = {0};
	uint64_t session;

	if (!a)
		return;
	a->caller.flags = fi->flags;
	a->op = (struct fs_op){.verb = named ? FS_MAKE : FS_MAKE_UNNAMED,
			       .flags = fi->flags & O_EXCL ? FS_EXCLUSIVE : 0,
			       .ino = parent,
			       .mode = S_IFREG | mode,
			       .uid = a->caller.uid,
			       .gid = a->caller.gid};
	if (strlen(name) > FS_NAME_MAX) {
		ask_fail(a, ENAMETOOLONG);
	} else if (!named && !a->mount->upgraded) {
		ask_fail(a, EOPNOTSUPP);
	} else if (volume_session(a->mount->volume, &session, &e)) {
		ask_fail(a, volume_errno(&e));
	} else {
		strcpy(a->name, name);
		a->op.session = named ? 0 : session;
		if (!make_later(a, session))
			ask_make(a);
	}
	ask_put(a);
}

void create_operations(struct fuse_lowlevel_ops *ops)
{
	ops->create = op_create;
}
