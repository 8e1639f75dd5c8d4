#include "agent/store/fs/inode.h"

#include "agent/store/fs/body.h"

#include <errno.h>
#include <string.h>

#define BURY_PIECES 4096 /* deleted at once; more take several requests */

void fsdb_inode_read(sqlite3_stmt *stmt, int at, struct stored_inode *ret_inode)
{
	struct fs_attr *a = &ret_inode->a;

	a->ino = (uint64_t)sqlite3_column_int64(stmt, at);
	a->flags = (uint32_t)sqlite3_column_int64(stmt, at + 1);
	a->mode = (uint32_t)sqlite3_column_int64(stmt, at + 2);
	a->uid = (uint32_t)sqlite3_column_int64(stmt, at + 3);
	a->gid = (uint32_t)sqlite3_column_int64(stmt, at + 4);
	a->nlink = (uint32_t)sqlite3_column_int64(stmt, at + 5);
	a->rdev = (uint32_t)sqlite3_column_int64(stmt, at + 6);
	a->size = (uint64_t)sqlite3_column_int64(stmt, at + 7);
	a->stored = (uint64_t)sqlite3_column_int64(stmt, at + 8);
	a->atime_ns = sqlite3_column_int64(stmt, at + 9);
	a->mtime_ns = sqlite3_column_int64(stmt, at + 10);
	a->ctime_ns = sqlite3_column_int64(stmt, at + 11);
	a->generation = (uint64_t)sqlite3_column_int64(stmt, at + 12);
	a->parent = (uint64_t)sqlite3_column_int64(stmt, at + 13);
}

/* Like fsdb_inode_get(), but also returns inodes marked INODE_DEAD. */
static int get(struct fsdb_work *w, uint64_t ino, struct stored_inode *ret_inode)
{
	sqlite3_stmt *stmt;
	int got = fsdb_ask(w, FSDB_INODE_GET, &stmt, WITH(num(ino)));

	w->target_n = 0;
	if (got <= 0)
		return got ? got : ENOENT;
	fsdb_inode_read(stmt, 0, ret_inode);
	if (S_ISLNK(ret_inode->a.mode)) {
		struct slice target = fsdb_blob(stmt, 14);
		w->target_n = target.n < sizeof w->target ? target.n : sizeof w->target;
		memcpy(w->target, target.p, w->target_n);
	}
	fsdb_end(stmt);
	return 0;
}

int fsdb_inode_get(struct fsdb_work *w, uint64_t ino, struct stored_inode *ret_inode)
{
	int code = get(w, ino, ret_inode);

	return code ? code : ret_inode->a.flags & INODE_DEAD ? ENOENT : 0;
}

int fsdb_inode_get_dir(struct fsdb_work *w, uint64_t ino, struct stored_inode *ret_inode)
{
	int code = fsdb_inode_get(w, ino, ret_inode);

	return code ? code : S_ISDIR(ret_inode->a.mode) ? 0 : ENOTDIR;
}

int fsdb_inode_add(struct fsdb_work *w, const struct stored_inode *i, struct slice target)
{
	const struct fs_attr *a = &i->a;

	return fsdb_do(w, FSDB_INODE_ADD,
		       WITH(num(a->ino), num(a->flags), num(a->mode), num(a->uid), num(a->gid),
			    num(a->nlink), num(a->rdev), num(a->size), num(a->stored),
			    num((uint64_t)a->atime_ns), num((uint64_t)a->mtime_ns),
			    num((uint64_t)a->ctime_ns), num(a->generation), num(a->parent),
			    target.n ? bytes(target) : value_null()));
}

int fsdb_inode_set(struct fsdb_work *w, const struct stored_inode *i)
{
	const struct fs_attr *a = &i->a;

	return fsdb_do(w, FSDB_INODE_SET,
		       WITH(num(a->ino), num(a->flags), num(a->mode), num(a->uid), num(a->gid),
			    num(a->nlink), num(a->size), num(a->stored), num((uint64_t)a->atime_ns),
			    num((uint64_t)a->mtime_ns), num((uint64_t)a->ctime_ns),
			    num(a->generation), num(a->parent)));
}

int fsdb_inode_number(struct fsdb_work *w, uint64_t wanted, uint64_t *ret_ino)
{
	int64_t next = 0;
	int code = w->next_inode ? 0 : fsdb_super(w, FSDB_NEXT_INODE, &next);

	if (code)
		return code;
	if (!w->next_inode)
		w->next_inode = (uint64_t)next;
	if (wanted) {
		*ret_ino = wanted;
		if (wanted <= FS_ROOT || wanted >= w->next_inode)
			return EINVAL;
		int has = fsdb_has(w, FSDB_INODE_GET, WITH(num(wanted)));
		return has > 0 ? EINVAL : has;
	}
	*ret_ino = w->next_inode;
	return fsdb_super_set(w, FSDB_NEXT_INODE, (int64_t)++w->next_inode);
}

/* Deletes an unlinked inode. One with many pieces is only marked, for fsdb_inode_bury. */
static int end(struct fsdb_work *w, struct stored_inode *i)
{
	bool all = true;
	int code = S_ISREG(i->a.mode) ? body_drop(w, i, BURY_PIECES, &all) : 0;

	if (!code && i->a.flags & INODE_XATTRS)
		code = fsdb_do(w, FSDB_XATTR_DROP_ALL, WITH(num(i->a.ino)));
	if (code)
		return code;
	if (all)
		return fsdb_do(w, FSDB_INODE_DROP, WITH(num(i->a.ino)));
	i->a.flags = (i->a.flags | INODE_DEAD) & ~INODE_XATTRS;
	code = fsdb_inode_set(w, i);
	return code ? code : fsdb_do(w, FSDB_HOLD, WITH(num(i->a.ino), num(0)));
}

int fsdb_inode_unlink(struct fsdb_work *w, struct stored_inode *i, uint64_t holder)
{
	int code = holder ? fsdb_do(w, FSDB_HOLD, WITH(num(i->a.ino), num(holder))) : 0;

	i->a.nlink -= S_ISDIR(i->a.mode) ? i->a.nlink : 1;
	i->a.ctime_ns = w->now_ns;
	if (code)
		return code;
	if (i->a.nlink)
		return fsdb_inode_set(w, i);
	int held = holder ? 1 : fsdb_has(w, FSDB_HELD, WITH(num(i->a.ino)));
	if (held < 0)
		return held;
	return held ? fsdb_inode_set(w, i) : end(w, i);
}

int fsdb_inode_let_go(struct fsdb_work *w, uint64_t ino, uint64_t session)
{
	struct stored_inode i;
	int code = fsdb_do(w, FSDB_HELD_DROP, WITH(num(ino), num(session)));
	int held = code ? code : fsdb_has(w, FSDB_HELD, WITH(num(ino)));

	if (held)
		return held < 0 ? held : 0;
	code = fsdb_inode_get(w, ino, &i);
	if (code)
		return code == ENOENT ? 0 : code;
	return i.a.nlink ? 0 : end(w, &i);
}

int fsdb_inode_bury(struct fsdb_work *w)
{
	sqlite3_stmt *stmt;
	int got = fsdb_ask(w, FSDB_HELD_BY, &stmt, WITH(num(0)));

	if (got <= 0)
		return got;
	uint64_t ino = (uint64_t)sqlite3_column_int64(stmt, 0);
	fsdb_end(stmt);
	struct stored_inode i;
	int code = fsdb_do(w, FSDB_HELD_DROP, WITH(num(ino), num(0)));
	if (!code)
		code = get(w, ino, &i);
	return code ? code : end(w, &i);
}

struct fs_attr fsdb_inode_attr(const struct stored_inode *i)
{
	struct fs_attr a = i->a;

	a.flags &= FS_INLINE;
	return a;
}
