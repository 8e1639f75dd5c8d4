/* Operations on attributes: stat, chmod, truncate, utimensat, extended attributes. */
#include "console/fs/mount/operations.h"

#include "console/fs/mount/ask.h"
#include "console/fs/mount/dirs.h"
#include "console/fs/mount/handle.h"
#include "console/fs/mount/locks.h"
#include "console/fs/mount/lookup.h"
#include "console/fs/mount/pages.h"
#include "console/fs/mount/save.h"

#include <errno.h>
#include <stdckdint.h>
#include <stdlib.h>
#include <string.h>
#include <sys/xattr.h>

static void reply_attr(fuse_req_t req, const struct fs_attr *attr, double fresh_s)
{
	struct fuse_entry_param entry = ask_entry_of(attr, fresh_s);

	fuse_reply_attr(req, &entry.attr, fresh_s);
}

/* The cluster no longer has the file. If it is open here, marks it `gone` and returns true. */
static bool outlives(struct inode *i)
{
	pthread_mutex_lock(&i->lock);
	bool open = i->handles > 0;
	if (open)
		inode_is_gone(i);
	pthread_mutex_unlock(&i->lock);
	return open;
}

/* --- stat --- */

static void answer_getattr(struct mount_request *a, int error, const struct fs_reply *r, size_t n)
{
	struct mount_lookup last;

	(void)n;
	if (!error) {
		dirs_seen(a->mount, &r->attr, a->learning.asked_us);
		if (!ask_learn(a, a->ino, &r->attr, NULL, ask_reply_attr))
			ask_start(a, &a->op, 1);
		return;
	}
	lookup_last(a->mount, a->caller.thread, false, &last);
	if (error == ENOENT && a->inode && outlives(a->inode))
		ask_reply_attr(a);
	else if (error == ENOENT && last.source == LOOKUP_ASKED && last.attr.ino == a->ino)
		reply_attr(a->req, &last.attr, 0); /* replaced in the middle of this call */
	else
		ask_fail(a, error);
}

/* Saves pending appends, which may lie beyond the known size if other hosts have appended too.
 * Called for a getattr with a handle, which the kernel sends before a read or seek at the end. */
static void place_appends(struct handle *h)
{
	struct inode *i = h->inode;

	pthread_mutex_lock(&i->lock);
	bool saves = !h->direct && inode_has_appends(i);
	pthread_mutex_unlock(&i->lock);
	if (saves)
		save_now(i);
}

static void op_getattr(fuse_req_t req, fuse_ino_t ino, struct fuse_file_info *fi)
{
	struct mount_request *a = ask_new(req, answer_getattr);
	struct fs_attr attr;
	double fresh_s;

	if (!a)
		return;
	if (fi)
		place_appends(handle_of(fi));
	a->ino = ino;
	a->op = (struct fs_op){.verb = FS_STAT, .ino = ino};
	a->inode = inode_get(a->mount, ino, false);
	if (a->inode) {
		pthread_mutex_lock(&a->inode->lock);
		fresh_s = inode_fresh_s(a->inode);
		a->op.ino = a->inode->id;
		pthread_mutex_unlock(&a->inode->lock);
	} else {
		uint64_t good_us = dirs_attr(a->mount, ino, &attr);
		fresh_s = good_us ? ask_fresh_s(good_us) : 0;
	}
	if (fresh_s <= 0)
		ask_start(a, &a->op, 1);
	else if (a->inode)
		ask_reply_attr(a);
	else
		reply_attr(req, &attr, fresh_s);
	ask_put(a);
}

/* --- chmod, chown, truncate, utimensat --- */

/* false: the time cannot be stored, as it is not between the years 1678 and 2262. */
static bool ns_of(struct timespec t, bool now, int64_t *ret_ns)
{
	*ret_ns = inode_now_ns();
	return now || (!ckd_mul(ret_ns, t.tv_sec, INT64_C(1000000000)) &&
		       !ckd_add(ret_ns, *ret_ns, t.tv_nsec));
}

static int read_set(const struct stat *st, int valid, struct fs_op *op)
{
	if (valid & FUSE_SET_ATTR_MODE) {
		op->has |= FS_HAS_MODE;
		op->mode = st->st_mode;
	}
	if (valid & FUSE_SET_ATTR_UID) {
		op->has |= FS_HAS_UID;
		op->uid = st->st_uid;
	}
	if (valid & FUSE_SET_ATTR_GID) {
		op->has |= FS_HAS_GID;
		op->gid = st->st_gid;
	}
	if (valid & FUSE_SET_ATTR_SIZE) {
		op->has |= FS_HAS_LENGTH;
		op->length = (uint64_t)st->st_size;
	}
	if (valid & FUSE_SET_ATTR_ATIME) {
		op->has |= FS_HAS_ATIME;
		if (!ns_of(st->st_atim, valid & FUSE_SET_ATTR_ATIME_NOW, &op->atime_ns))
			return EINVAL;
	}
	if (valid & FUSE_SET_ATTR_MTIME) {
		op->has |= FS_HAS_MTIME;
		if (!ns_of(st->st_mtim, valid & FUSE_SET_ATTR_MTIME_NOW, &op->mtime_ns))
			return EINVAL;
	}
	return 0;
}

/* Does what the cluster does for FS_SET. */
static void apply(struct fs_attr *attr, const struct fs_op *op)
{
	attr->ctime_ns = inode_now_ns();
	if (op->has & FS_HAS_LENGTH) {
		attr->size = op->length;
		attr->stored = attr->stored < attr->size ? attr->stored : attr->size;
		attr->mtime_ns = attr->ctime_ns;
	}
	if (op->has & FS_HAS_UID)
		attr->uid = op->uid;
	if (op->has & FS_HAS_GID)
		attr->gid = op->gid;
	if (op->has & FS_HAS_MODE)
		attr->mode = (attr->mode & S_IFMT) | (op->mode & 07777);
	else if (op->has & (FS_HAS_UID | FS_HAS_GID))
		attr->mode = fs_without_setuid(attr->mode);
	if (op->has & FS_HAS_ATIME)
		attr->atime_ns = op->atime_ns;
	if (op->has & FS_HAS_MTIME)
		attr->mtime_ns = op->mtime_ns;
}

/* Sets attributes locally, for a `gone` file without unsaved changes. Releases the inode's lock. */
static void set_here(struct mount_request *a)
{
	struct inode *i = a->inode;

	if (a->op.has & FS_HAS_LENGTH) {
		extents_clear(&i->extents, a->op.length, UINT64_MAX);
		if (i->known_to >= a->op.length)
			i->known_to = UINT64_MAX;
	}
	apply(&i->cluster, &a->op);
	inode_project(i);
	pthread_mutex_unlock(&i->lock);
	ask_reply_attr(a);
}

/* For a file that is still being created: the new attributes are saved later, with its contents.
 * Called with the inode's lock, which it releases. */
static void set_later(struct mount_request *a, uint64_t session)
{
	struct inode *i = a->inode;

	apply(&i->attr, &a->op);
	i->set |= a->op.has;
	/* The cluster clears setuid with a new owner, unless it gets the mode, too. */
	if (i->set & (FS_HAS_UID | FS_HAS_GID))
		i->set |= FS_HAS_MODE;
	inode_changed(i, session);
	pthread_mutex_unlock(&i->lock);
	ask_reply_attr(a);
}

static void answer_setattr(struct mount_request *a, int error, const struct fs_reply *r, size_t n)
{
	struct inode *i = a->inode;

	(void)n;
	if (error == ENOENT && outlives(i)) {
		pthread_mutex_lock(&i->lock);
		set_here(a);
		return;
	}
	if (error) {
		ask_fail(a, error == ESTALE ? EIO : error);
		return;
	}
	pthread_mutex_lock(&i->lock);
	bool own = r->attr.generation == i->cluster.generation + !!(a->op.has & FS_HAS_LENGTH);
	if (own)
		pages_follow(i, &r->attr);
	pthread_mutex_unlock(&i->lock);
	dirs_forget(a->mount, a->ino);
	ask_learn_change(a, &r->attr, ask_reply_attr);
}

static void start_setattr(struct mount_request *a, struct handle *h)
{
	struct inode *i = a->inode;
	struct err e = {0};
	uint64_t session = 0;
	int error = 0;

	if (volume_session(a->mount->volume, &session, &e))
		error = volume_errno(&e);
	else if (h)
		error = locks_check(h, session);
	if (error) {
		ask_fail(a, error);
		return;
	}
	pthread_mutex_lock(&i->lock);
	if (i->created && !(a->op.has & FS_HAS_LENGTH)) {
		set_later(a, session);
		return;
	}
	pthread_mutex_unlock(&i->lock);
	save_now(i);
	pthread_mutex_lock(&i->lock);
	if (i->gone) {
		set_here(a);
		return;
	}
	a->op.ino = i->id;
	a->op.session = i->lock_session;
	pthread_mutex_unlock(&i->lock);
	ask_start(a, &a->op, 1);
}

static void op_setattr(fuse_req_t req, fuse_ino_t ino, struct stat *st, int valid,
		       struct fuse_file_info *fi)
{
	struct mount_request *a = ask_new(req, answer_setattr);

	if (!a)
		return;
	lookup_changed(a->mount, a->caller.thread);
	a->ino = ino;
	a->op.verb = FS_SET;
	a->inode = inode_get(a->mount, ino, true);
	int error = a->inode ? read_set(st, valid, &a->op) : ENOMEM;
	if (error)
		ask_fail(a, error);
	else
		start_setattr(a, handle_of(fi));
	ask_put(a);
}

/* --- extended attributes --- */

static void answer_xattr(struct mount_request *a, int error, const struct fs_reply *r, size_t n)
{
	(void)n;
	if (a->inode && error == ENODATA) {
		pthread_mutex_lock(&a->inode->lock);
		a->inode->bare_us = a->learning.asked_us;
		pthread_mutex_unlock(&a->inode->lock);
	}
	if (error)
		ask_fail(a, error);
	else if (a->size == 0)
		fuse_reply_xattr(a->req, r->data.n);
	else if (a->size < r->data.n)
		fuse_reply_err(a->req, ERANGE);
	else
		fuse_reply_buf(a->req, (const char *)r->data.p, r->data.n);
}

/* Whether the file is known to have no capabilities xattr; the kernel asks before each write. */
static bool has_none(struct inode *i)
{
	pthread_mutex_lock(&i->lock);
	bool none = i->making.open || i->gone || (i->bare_us && ask_fresh_s(i->bare_us) > 0);
	pthread_mutex_unlock(&i->lock);
	return none;
}

static void start_xattr(fuse_req_t req, fuse_ino_t ino, const char *name, size_t size)
{
	struct mount *m = fuse_req_userdata(req);
	bool capability = name && strcmp(name, FS_CAPABILITY) == 0;
	struct inode *i = capability ? inode_get(m, ino, false) : NULL;

	if (name && strncmp(name, "system.", 7) == 0) {
		fuse_reply_err(req, EOPNOTSUPP);
		return;
	}
	if (i && has_none(i)) {
		inode_put(i);
		fuse_reply_err(req, ENODATA);
		return;
	}
	struct mount_request *a = ask_new(req, answer_xattr);
	if (!a) {
		if (i)
			inode_put(i);
		return;
	}
	struct fs_op op = {.verb = name ? FS_XATTR_GET : FS_XATTR_LIST, .ino = save_id(m, ino)};
	if (name)
		op.name = slice_str(name);
	a->inode = i;
	a->size = size;
	ask_start(a, &op, 1);
	ask_put(a);
}

static void op_getxattr(fuse_req_t req, fuse_ino_t ino, const char *name, size_t size)
{
	start_xattr(req, ino, name, size);
}

static void op_listxattr(fuse_req_t req, fuse_ino_t ino, size_t size)
{
	start_xattr(req, ino, NULL, size);
}

static void answer_xattr_change(struct mount_request *a, int error, const struct fs_reply *r,
				size_t n)
{
	(void)r, (void)n;
	dirs_forget(a->mount, a->ino);
	inode_date_use(a->mount, a->ino);
	ask_fail(a, error);
}

static void change_xattr(fuse_req_t req, fuse_ino_t ino, struct fs_op *op)
{
	struct mount *m = fuse_req_userdata(req);
	struct inode *i = inode_get(m, ino, false);

	op->ino = ino;
	if (op->name.n >= 7 && memcmp(op->name.p, "system.", 7) == 0) {
		if (i)
			inode_put(i);
		fuse_reply_err(req, EOPNOTSUPP);
		return;
	}
	if (i) {
		save_now(i);
		pthread_mutex_lock(&i->lock);
		op->ino = i->id;
		i->bare_us = 0;
		inode_doubt(i);
		pthread_mutex_unlock(&i->lock);
		inode_put(i);
	}
	struct mount_request *a = ask_new(req, answer_xattr_change);
	if (!a)
		return;
	a->ino = ino;
	ask_start(a, op, 1);
	ask_put(a);
}

static void op_setxattr(fuse_req_t req, fuse_ino_t ino, const char *name, const char *value,
			size_t size, int flags)
{
	struct fs_op op = {
		.verb = FS_XATTR_SET, .name = slice_str(name), .data = slice_of(value, size)};

	if (flags & XATTR_CREATE)
		op.flags |= FS_EXCLUSIVE;
	if (flags & XATTR_REPLACE)
		op.flags |= FS_REPLACE;
	change_xattr(req, ino, &op);
}

static void op_removexattr(fuse_req_t req, fuse_ino_t ino, const char *name)
{
	struct fs_op op = {.verb = FS_XATTR_DROP, .name = slice_str(name)};

	change_xattr(req, ino, &op);
}

void attributes_operations(struct fuse_lowlevel_ops *ops)
{
	ops->getattr = op_getattr;
	ops->setattr = op_setattr;
	ops->getxattr = op_getxattr;
	ops->listxattr = op_listxattr;
	ops->setxattr = op_setxattr;
	ops->removexattr = op_removexattr;
}
