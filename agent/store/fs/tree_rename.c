#include "agent/store/fs/tree.h"

#include <errno.h>

#define DEPTH_MAX 100000 /* only damaged tables have deeper directories */

struct tree_move {
	struct stored_inode from, to; /* the directories; if `same`, only `from` counts */
	bool same;
	struct stored_inode i, old; /* what is moved, and what has the new name */
	bool replaces;
};

/* Whether `ino` is the directory `below` or one of its ancestors. */
static int is_above(struct fsdb_work *w, uint64_t ino, uint64_t below)
{
	struct stored_inode i;

	for (unsigned depth = 0; below != ino; depth++) {
		if (below == FS_ROOT)
			return 0;
		int code = depth == DEPTH_MAX ? ELOOP : fsdb_inode_get(w, below, &i);
		if (code)
			return code < 0 ? code : 0;
		below = i.a.parent;
	}
	return 1;
}

static int read_entry(struct fsdb_work *w, uint64_t directory, struct slice name,
		      struct stored_inode *ret)
{
	uint64_t ino;
	int code = tree_entry(w, directory, name, &ino);

	return code ? code : fsdb_inode_get(w, ino, ret);
}

static int read_move(struct fsdb_work *w, const struct fs_op *op, struct tree_move *m)
{
	int code = fsdb_inode_get_dir(w, op->ino, &m->from);

	if (!code)
		code = fsdb_inode_get_dir(w, op->to, &m->to);
	if (!code && (tree_is_dots(op->name) || tree_is_dots(op->to_name)))
		code = EBUSY;
	if (!code)
		code = read_entry(w, op->ino, op->name, &m->i);
	if (!code)
		code = tree_check_name(op->to_name);
	if (code)
		return code;
	m->same = op->ino == op->to;
	code = read_entry(w, op->to, op->to_name, &m->old);
	m->replaces = code == 0;
	return code == ENOENT ? 0 : code;
}

static int check(struct fsdb_work *w, const struct fs_op *op, const struct tree_move *m)
{
	bool exchange = op->flags & FS_EXCHANGE, is_dir = S_ISDIR(m->i.a.mode);

	if (exchange && op->flags & FS_NOREPLACE)
		return EINVAL;
	if (m->replaces && op->flags & FS_NOREPLACE)
		return EEXIST;
	if (!m->replaces && exchange)
		return ENOENT;
	if (m->replaces && m->old.a.ino == m->i.a.ino)
		return 0;
	if (m->to.a.nlink == 0)
		return ENOENT;
	int above = is_dir && !m->same ? is_above(w, m->i.a.ino, op->to) : 0;
	if (above)
		return above < 0 ? above : EINVAL;
	if (m->replaces && S_ISDIR(m->old.a.mode) && !m->same)
		above = is_above(w, m->old.a.ino, op->ino);
	if (above)
		return above < 0 ? above : exchange ? EINVAL : ENOTEMPTY;
	if (!m->replaces || exchange)
		return 0;
	if (is_dir != S_ISDIR(m->old.a.mode))
		return is_dir ? ENOTDIR : EISDIR;
	int any = is_dir ? fsdb_has(w, FSDB_ENTRY_ANY, WITH(num(m->old.a.ino))) : 0;
	return any > 0 ? ENOTEMPTY : any;
}

/* Updates a moved inode's parent directory and timestamp. */
static int settle(struct fsdb_work *w, struct stored_inode *i, uint64_t directory)
{
	if (S_ISDIR(i->a.mode))
		i->a.parent = directory;
	i->a.ctime_ns = w->now_ns;
	return fsdb_inode_set(w, i);
}

static int put_entry(struct fsdb_work *w, enum fsdb_sql how, uint64_t directory, struct slice name,
		     const struct stored_inode *i)
{
	return fsdb_do(w, how,
		       WITH(num(directory), bytes(name), num(i->a.ino), num(i->a.mode & S_IFMT)));
}

/* Updates the directories' own rows. `from` and `to`: the change in their subdirectory counts. */
static int settle_dirs(struct fsdb_work *w, struct tree_move *m, int from, int to)
{
	struct stored_inode *other = m->same ? &m->from : &m->to;
	int code = 0;

	m->from.a.nlink += (uint32_t)from;
	other->a.nlink += (uint32_t)to;
	fsdb_inode_touch(&m->from, w->now_ns);
	if (!m->same) {
		fsdb_inode_touch(&m->to, w->now_ns);
		code = fsdb_inode_set(w, &m->to);
	}
	return code ? code : fsdb_inode_set(w, &m->from);
}

static int exchange(struct fsdb_work *w, const struct fs_op *op, struct tree_move *m)
{
	int was = S_ISDIR(m->i.a.mode), is = S_ISDIR(m->old.a.mode);
	int code = put_entry(w, FSDB_ENTRY_SET, op->to, op->to_name, &m->i);

	if (!code)
		code = put_entry(w, FSDB_ENTRY_SET, op->ino, op->name, &m->old);
	if (!code)
		code = settle_dirs(w, m, is - was, was - is);
	if (!code)
		code = settle(w, &m->old, op->ino);
	return code ? code : settle(w, &m->i, op->to);
}

static int move(struct fsdb_work *w, const struct fs_op *op, struct tree_move *m)
{
	int is_dir = S_ISDIR(m->i.a.mode);
	int code = fsdb_do(w, FSDB_ENTRY_DROP, WITH(num(op->ino), bytes(op->name)));

	if (!code)
		code = put_entry(w, m->replaces ? FSDB_ENTRY_SET : FSDB_ENTRY_ADD, op->to,
				 op->to_name, &m->i);
	if (!code)
		code = settle_dirs(w, m, -is_dir, m->replaces ? 0 : is_dir);
	if (!code && m->replaces)
		code = fsdb_inode_unlink(w, &m->old, op->flags & FS_HELD ? op->session : 0);
	return code ? code : settle(w, &m->i, op->to);
}

int tree_rename(struct fsdb_work *w, const struct fs_op *op, struct fs_reply *reply)
{
	struct tree_move m;
	int code = read_move(w, op, &m);

	if (!code)
		code = check(w, op, &m);
	if (code)
		return code;
	reply->number = m.replaces ? m.old.a.ino : 0;
	/* Two names of one file: POSIX wants nothing to happen. */
	if (!(m.replaces && m.old.a.ino == m.i.a.ino))
		code = op->flags & FS_EXCHANGE ? exchange(w, op, &m) : move(w, op, &m);
	reply->has_attr = true;
	reply->attr = fsdb_inode_attr(&m.i);
	return code;
}
