#include "agent/store/fs/attribute.h"

#include "agent/store/fs/body.h"

#include <errno.h>

#define XATTR_LIST_MAX 65536 /* Linux's limit for all names together */

static void set_owner(struct stored_inode *i, const struct fs_op *op)
{
	if (op->has & FS_HAS_UID)
		i->a.uid = op->uid;
	if (op->has & FS_HAS_GID)
		i->a.gid = op->gid;
	if (op->has & (FS_HAS_UID | FS_HAS_GID) && !S_ISDIR(i->a.mode))
		i->a.mode = fs_without_setuid(i->a.mode);
}

static void set_times(struct fsdb_work *w, struct stored_inode *i, const struct fs_op *op)
{
	if (op->flags & FS_ATIME_NOW)
		i->a.atime_ns = w->now_ns;
	else if (op->has & FS_HAS_ATIME)
		i->a.atime_ns = op->atime_ns;
	if (op->flags & FS_MTIME_NOW)
		i->a.mtime_ns = w->now_ns;
	else if (op->has & FS_HAS_MTIME)
		i->a.mtime_ns = op->mtime_ns;
}

int attribute_set(struct fsdb_work *w, const struct fs_op *op, struct fs_reply *reply)
{
	struct stored_inode i;
	int code = fsdb_inode_get(w, op->ino, &i);

	if (!code && op->has & FS_HAS_LENGTH) {
		if (!S_ISREG(i.a.mode))
			return S_ISDIR(i.a.mode) ? EISDIR : EINVAL;
		code = body_resize(w, &i, op->length);
		fsdb_inode_touch(&i, w->now_ns);
	}
	if (code)
		return code;
	set_owner(&i, op);
	if (op->has & FS_HAS_MODE)
		i.a.mode = (i.a.mode & S_IFMT) | (op->mode & 07777);
	set_times(w, &i, op);
	i.a.ctime_ns = w->now_ns;
	reply->has_attr = true;
	reply->attr = fsdb_inode_attr(&i);
	return fsdb_inode_set(w, &i);
}

int attribute_x_get(struct fsdb_work *w, const struct fs_op *op, struct fs_reply *reply)
{
	sqlite3_stmt *stmt;
	struct stored_inode i;
	int code = fsdb_inode_get(w, op->ino, &i);

	(void)reply;
	if (code || !(i.a.flags & INODE_XATTRS))
		return code ? code : ENODATA;
	int got = fsdb_ask(w, FSDB_XATTR_GET, &stmt, WITH(num(op->ino), bytes(op->name)));
	if (got <= 0)
		return got ? got : ENODATA;
	struct slice value = fsdb_blob(stmt, 0);
	buf_append(w->data, value.p, value.n);
	fsdb_end(stmt);
	return 0;
}

/* Each name followed by a NUL, as listxattr(2) returns them. */
static int names(struct fsdb_work *w, uint64_t ino)
{
	sqlite3_stmt *stmt;
	int got = fsdb_ask(w, FSDB_XATTRS, &stmt, WITH(num(ino)));

	for (; got > 0; got = fsdb_next(w, stmt)) {
		struct slice name = fsdb_blob(stmt, 0);
		buf_append(w->data, name.p, name.n);
		wire_u8(w->data, 0);
	}
	return got;
}

int attribute_x_list(struct fsdb_work *w, const struct fs_op *op, struct fs_reply *reply)
{
	struct stored_inode i;
	int code = fsdb_inode_get(w, op->ino, &i);

	(void)reply;
	return code || !(i.a.flags & INODE_XATTRS) ? code : names(w, op->ino);
}

static int changed(struct fsdb_work *w, struct stored_inode *i, struct fs_reply *reply)
{
	i->a.ctime_ns = w->now_ns;
	reply->has_attr = true;
	reply->attr = fsdb_inode_attr(i);
	return fsdb_inode_set(w, i);
}

/* Whether the list of names has room for another. */
static int check_room(struct fsdb_work *w, const struct fs_op *op)
{
	int code = names(w, op->ino);
	size_t n = w->data->len;

	buf_clear(w->data);
	return code ? code : n + op->name.n + 1 > XATTR_LIST_MAX ? ENOSPC : 0;
}

int attribute_x_set(struct fsdb_work *w, const struct fs_op *op, struct fs_reply *reply)
{
	struct stored_inode i;
	int code = fsdb_inode_get(w, op->ino, &i);

	if (code)
		return code;
	if (op->name.n == 0 || op->name.n > FS_NAME_MAX)
		return ERANGE;
	if (op->data.n > FS_XATTR_MAX)
		return E2BIG;
	int has = i.a.flags & INODE_XATTRS
			  ? fsdb_has(w, FSDB_XATTR_GET, WITH(num(op->ino), bytes(op->name)))
			  : 0;
	if (has > 0 && op->flags & FS_EXCLUSIVE)
		return EEXIST;
	if (has == 0 && op->flags & FS_REPLACE)
		return ENODATA;
	if (has == 0 && i.a.flags & INODE_XATTRS)
		has = check_room(w, op);
	if (has < 0 || has == ENOSPC)
		return has;
	i.a.flags |= INODE_XATTRS;
	code = fsdb_do(w, FSDB_XATTR_SET, WITH(num(op->ino), bytes(op->name), bytes(op->data)));
	return code ? code : changed(w, &i, reply);
}

int attribute_x_drop(struct fsdb_work *w, const struct fs_op *op, struct fs_reply *reply)
{
	struct stored_inode i;
	int code = fsdb_inode_get(w, op->ino, &i);
	int has = code ? code : fsdb_has(w, FSDB_XATTR_GET, WITH(num(op->ino), bytes(op->name)));

	if (code || has <= 0)
		return code ? code : has ? has : ENODATA;
	code = fsdb_do(w, FSDB_XATTR_DROP, WITH(num(op->ino), bytes(op->name)));
	return code ? code : changed(w, &i, reply);
}
