/* Operations on names, other than lookup and create: mkdir, unlink, rename …
 *
 * Each request also fetches the new attributes of the directories that it changes (dirs.h). */
#include "console/fs/mount/operations.h"

#include "console/fs/mount/ask.h"
#include "console/fs/mount/dirs.h"
#include "console/fs/mount/handle.h"
#include "console/fs/mount/lookup.h"
#include "console/fs/mount/save.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>

/* Creates the request for `op`. NULL: that failed, and the kernel has been sent the error. */
static struct mount_request *begin(fuse_req_t req, ask_answer *answer, struct fs_op op,
				   const char *name, const char *to_name)
{
	if (strlen(name) > FS_NAME_MAX || strlen(to_name) > FS_NAME_MAX) {
		fuse_reply_err(req, ENAMETOOLONG);
		return NULL;
	}
	struct mount_request *a = ask_new(req, answer);
	if (!a)
		return NULL;
	lookup_changed(a->mount, a->caller.thread);
	a->op = op;
	strcpy(a->name, name);
	strcpy(a->to_name, to_name);
	return a;
}

static void start(struct mount_request *take_ask, struct slice data)
{
	struct mount_request *a = take_ask;
	struct fs_op ops[3] = {
		a->op, {.verb = FS_STAT, .ino = a->op.ino}, {.verb = FS_STAT, .ino = a->op.to}};
	struct err e = {0};

	ops[0].name = slice_str(a->name);
	ops[0].to_name = slice_str(a->to_name);
	ops[0].data = data;
	if (a->op.flags & FS_HELD && volume_session(a->mount->volume, &ops[0].session, &e))
		ask_fail(a, volume_errno(&e));
	else
		ask_start(a, ops, a->op.to ? 3 : 2);
	ask_put(a);
}

/* ENOENT is about the name only if the inodes that the kernel has named still exist. */
static void refuse(struct mount_request *a, int error, const struct fs_reply *r, size_t n)
{
	if (error == ENOENT && !r[1].error && !r[n - 1].error)
		fuse_reply_err(a->req, ENOENT);
	else
		ask_fail(a, error);
}

/* --- making --- */

static void answer_make(struct mount_request *a, int error, const struct fs_reply *r, size_t n)
{
	uint64_t asked_us = a->learning.asked_us;

	if (error) {
		refuse(a, error, r, n);
		return;
	}
	dirs_changed(a->mount, &r[1].attr, NULL, a->name, asked_us);
	if (S_ISDIR(r->attr.mode))
		dirs_know(a->mount, &r->attr, NULL, 0, asked_us);
	struct fuse_entry_param entry = ask_entry_of(&r->attr, ask_fresh_s(asked_us));
	fuse_reply_entry(a->req, &entry);
}

static void make(fuse_req_t req, uint64_t parent, const char *name, mode_t mode, dev_t rdev,
		 const char *target)
{
	struct fs_op op = {
		.verb = FS_MAKE,
		.flags = FS_EXCLUSIVE,
		.ino = parent,
		.mode = mode,
		.rdev = (uint32_t)rdev,
		.uid = fuse_req_ctx(req)->uid,
		.gid = fuse_req_ctx(req)->gid,
	};
	struct mount_request *a = begin(req, answer_make, op, name, "");

	if (a)
		start(a, slice_str(target));
}

static void op_mknod(fuse_req_t req, fuse_ino_t parent, const char *name, mode_t mode, dev_t rdev)
{
	make(req, parent, name, mode, rdev, "");
}

static void op_mkdir(fuse_req_t req, fuse_ino_t parent, const char *name, mode_t mode)
{
	make(req, parent, name, S_IFDIR | mode, 0, "");
}

static void op_symlink(fuse_req_t req, const char *link, fuse_ino_t parent, const char *name)
{
	make(req, parent, name, S_IFLNK | 0777, 0, link);
}

static void answer_link(struct mount_request *a, int error, const struct fs_reply *r, size_t n)
{
	if (error) {
		refuse(a, error, r, n);
		return;
	}
	dirs_changed(a->mount, &r[2].attr, NULL, a->to_name, a->learning.asked_us);
	ask_learn_change(a, &r->attr, ask_reply_entry);
}

static void op_link(fuse_req_t req, fuse_ino_t ino, fuse_ino_t to, const char *name)
{
	struct mount_request *a =
		begin(req, answer_link, (struct fs_op){.verb = FS_LINK, .to = to}, "", name);

	if (!a)
		return;
	a->inode = inode_get(a->mount, ino, true);
	if (!a->inode) {
		ask_fail(a, ENOMEM);
		ask_put(a);
		return;
	}
	/* So that other hosts find it complete under its new name. */
	save_now(a->inode);
	pthread_mutex_lock(&a->inode->lock);
	a->op.ino = a->inode->id;
	a->op.flags = a->inode->held ? FS_HELD : 0;
	pthread_mutex_unlock(&a->inode->lock);
	start(a, slice_str(""));
}

/* --- removing --- */

/* Prepares to remove or rename a name, and returns FS_HELD if its file is or may be open here. The
 * kernel has just looked the name up, unless it is a directory. */
static unsigned prepare(struct mount_request *a, uint64_t parent, const char *name)
{
	struct mount *m = a->mount;
	struct mount_lookup last;

	lookup_last(m, a->caller.thread, false, &last);
	bool known = last.source && last.parent == parent && strcmp(last.name, name) == 0;
	if (known && !S_ISDIR(last.attr.mode))
		save_names(m, parent, name);
	else
		save_names(m, 0, NULL); /* a directory is not empty if a file is being made in it */
	if (!known)
		return __atomic_load_n(&m->opened, __ATOMIC_RELAXED) ? FS_HELD : 0;
	struct inode *i = inode_get(m, last.attr.ino, false);
	if (!i)
		return 0;
	pthread_mutex_lock(&i->lock);
	bool open = i->handles > 0;
	pthread_mutex_unlock(&i->lock);
	inode_put(i);
	return open ? FS_HELD : 0;
}

/* An inode has lost a name or got another one; `held`: with FS_HELD. */
static void note_renamed(struct mount *m, uint64_t ino, bool held)
{
	struct inode *i = inode_get(m, ino, false);

	inode_date_use(m, ino);
	dirs_forget(m, ino);
	if (i) {
		pthread_mutex_lock(&i->lock);
		inode_doubt(i);
		if (held && i->handles) {
			i->held = true;
			held = false;
		}
		pthread_mutex_unlock(&i->lock);
		inode_put(i);
	}
	if (held)
		handle_release_held(m, ino);
}

static void answer_remove(struct mount_request *a, int error, const struct fs_reply *r, size_t n)
{
	if (error) {
		refuse(a, error, r, n);
		return;
	}
	dirs_changed(a->mount, &r[1].attr, a->name, NULL, a->learning.asked_us);
	note_renamed(a->mount, r->attr.ino, a->op.flags & FS_HELD);
	fuse_reply_err(a->req, 0);
}

static void remove_name(fuse_req_t req, fuse_ino_t parent, const char *name, unsigned flags)
{
	struct fs_op op = {.verb = FS_REMOVE, .ino = parent};
	struct mount_request *a = begin(req, answer_remove, op, name, "");

	if (!a)
		return;
	unsigned held = prepare(a, parent, name);
	a->op.flags = flags & FS_DIR ? flags : held;
	start(a, slice_str(""));
}

static void op_unlink(fuse_req_t req, fuse_ino_t parent, const char *name)
{
	remove_name(req, parent, name, 0);
}

static void op_rmdir(fuse_req_t req, fuse_ino_t parent, const char *name)
{
	remove_name(req, parent, name, FS_DIR);
}

static void answer_rename(struct mount_request *a, int error, const struct fs_reply *r, size_t n)
{
	const char *went = a->op.flags & FS_EXCHANGE ? NULL : a->name;
	const char *came = went ? a->to_name : NULL;
	uint64_t asked_us = a->learning.asked_us;
	struct mount *m = a->mount;

	if (error) {
		refuse(a, error, r, n);
		return;
	}
	if (r->number == r->attr.ino) {
		/* Two names of one file: nothing has happened. */
	} else if (a->op.ino == a->op.to) {
		dirs_changed(m, &r[1].attr, went, came, asked_us);
	} else {
		dirs_changed(m, &r[1].attr, went, NULL, asked_us);
		dirs_changed(m, &r[2].attr, NULL, came, asked_us);
	}
	if (a->op.flags & FS_EXCHANGE) {
		dirs_date_name(m, a->op.ino, a->name);
		dirs_date_name(m, a->op.to, a->to_name);
	}
	note_renamed(m, r->attr.ino, false);
	if (r->number)
		note_renamed(m, r->number, a->op.flags & FS_HELD);
	fuse_reply_err(a->req, 0);
}

static void op_rename(fuse_req_t req, fuse_ino_t parent, const char *name, fuse_ino_t to,
		      const char *to_name, unsigned flags)
{
	struct fs_op op = {.verb = FS_RENAME, .ino = parent, .to = to};

	if (flags & ~(unsigned)(RENAME_NOREPLACE | RENAME_EXCHANGE)) {
		fuse_reply_err(req, EINVAL);
		return;
	}
	struct mount_request *a = begin(req, answer_rename, op, name, to_name);
	if (!a)
		return;
	save_names(a->mount, parent, name);
	unsigned held = prepare(a, to, to_name);
	a->op.flags = flags & RENAME_EXCHANGE ? FS_EXCHANGE : held;
	if (flags & RENAME_NOREPLACE)
		a->op.flags |= FS_NOREPLACE;
	start(a, slice_str(""));
}

/* --- symbolic links --- */

static void reply_target(fuse_req_t req, struct slice target)
{
	fuse_reply_buf(req, (const char *)target.p, target.n);
}

static void answer_readlink(struct mount_request *a, int error, const struct fs_reply *r, size_t n)
{
	(void)n;
	if (error || !S_ISLNK(r->attr.mode))
		ask_fail(a, error ? error : EINVAL);
	else
		reply_target(a->req, r->data);
}

/* The lookup has brought the target, which matters if the link has been replaced since. */
static void op_readlink(fuse_req_t req, fuse_ino_t ino)
{
	struct mount_request *a = ask_new(req, answer_readlink);
	struct mount_lookup last;

	if (!a)
		return;
	lookup_last(a->mount, a->caller.thread, true, &last);
	if (last.data && last.attr.ino == ino)
		reply_target(req, slice_of(last.data->data, last.data->size_bytes));
	else
		ask_start(a, &(struct fs_op){.verb = FS_STAT, .ino = ino}, 1);
	blob_unref(last.data);
	ask_put(a);
}

void names_operations(struct fuse_lowlevel_ops *ops)
{
	ops->mknod = op_mknod;
	ops->mkdir = op_mkdir;
	ops->symlink = op_symlink;
	ops->unlink = op_unlink;
	ops->rmdir = op_rmdir;
	ops->rename = op_rename;
	ops->link = op_link;
	ops->readlink = op_readlink;
}
