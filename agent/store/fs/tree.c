#include "agent/store/fs/tree.h"

#include "agent/store/fs/session.h"

#include <errno.h>

/* Responds to a create request with the existing file. */
static int answer_existing(struct fsdb_work *w, const struct fs_op *op, uint64_t ino,
			   struct fs_reply *reply)
{
	struct stored_inode i;
	int code = op->flags & FS_EXCLUSIVE ? EEXIST : fsdb_inode_get(w, ino, &i);

	if (!code && (i.a.mode ^ op->mode) & S_IFMT)
		code = EEXIST;
	if (code)
		return code;
	reply->has_attr = true;
	reply->attr = fsdb_inode_attr(&i);
	return 0;
}

static int check_make(const struct fs_op *op)
{
	switch (op->mode & S_IFMT) {
	case S_IFREG:
	case S_IFDIR:
	case S_IFCHR:
	case S_IFBLK:
	case S_IFIFO:
	case S_IFSOCK:
		return op->data.n ? EINVAL : 0;
	case S_IFLNK:
		return op->data.n == 0 ? ENOENT : op->data.n >= FS_PATH_MAX ? ENAMETOOLONG : 0;
	default:
		return EINVAL;
	}
}

/* New entries of a setgid directory inherit its group. */
static void inherit(const struct stored_inode *directory, struct stored_inode *i)
{
	if (!(directory->a.mode & S_ISGID))
		return;
	i->a.gid = directory->a.gid;
	if (S_ISDIR(i->a.mode))
		i->a.mode |= S_ISGID;
}

static int add_entry(struct fsdb_work *w, struct stored_inode *directory, struct slice name,
		     const struct stored_inode *i)
{
	int code = fsdb_do(
		w, FSDB_ENTRY_ADD,
		WITH(num(directory->a.ino), bytes(name), num(i->a.ino), num(i->a.mode & S_IFMT)));

	fsdb_inode_touch(directory, w->now_ns);
	return code ? code : fsdb_inode_set(w, directory);
}

static struct stored_inode new_inode(const struct fsdb_work *w, const struct fs_op *op)
{
	return (struct stored_inode){.a = {.mode = op->mode,
					   .uid = op->uid,
					   .gid = op->gid,
					   .rdev = op->rdev,
					   .nlink = S_ISDIR(op->mode) ? 2 : 1,
					   .flags = S_ISREG(op->mode) ? FS_INLINE : 0,
					   .size = op->data.n,
					   .generation = 1,
					   .atime_ns = w->now_ns,
					   .mtime_ns = w->now_ns,
					   .ctime_ns = w->now_ns,
					   .parent = S_ISDIR(op->mode) ? op->ino : 0}};
}

int tree_make(struct fsdb_work *w, const struct fs_op *op, struct fs_reply *reply)
{
	bool is_dir = S_ISDIR(op->mode);
	struct stored_inode directory, i = new_inode(w, op);
	uint64_t existing = 0;
	int code = fsdb_inode_get_dir(w, op->ino, &directory);

	if (!code)
		code = tree_check_name(op->name);
	if (!code)
		code = check_make(op);
	if (code)
		return code;
	code = tree_is_dots(op->name) ? EEXIST : tree_entry(w, op->ino, op->name, &existing);
	if (code != ENOENT)
		return code ? code : answer_existing(w, op, existing, reply);
	if (directory.a.nlink == 0) /* removed, and still open */
		return ENOENT;
	if (is_dir && directory.a.nlink == UINT32_MAX)
		return EMLINK;
	code = fsdb_inode_number(w, op->to, &i.a.ino);
	if (code)
		return code;
	inherit(&directory, &i);
	directory.a.nlink += is_dir;
	code = fsdb_inode_add(w, &i, op->data);
	if (!code)
		code = add_entry(w, &directory, op->name, &i);
	reply->number = directory.a.generation;
	reply->has_attr = true;
	reply->attr = fsdb_inode_attr(&i);
	return code;
}

int tree_make_unnamed(struct fsdb_work *w, const struct fs_op *op, struct fs_reply *reply)
{
	struct stored_inode directory, i = new_inode(w, op);
	int code = S_ISREG(op->mode) && !op->data.n ? fsdb_session_check(w, op->session) : EINVAL;

	if (!code)
		code = fsdb_inode_get_dir(w, op->ino, &directory);
	if (!code)
		code = fsdb_inode_number(w, 0, &i.a.ino);
	if (code)
		return code;
	inherit(&directory, &i);
	i.a.nlink = 0;
	reply->has_attr = true;
	reply->attr = fsdb_inode_attr(&i);
	code = fsdb_inode_add(w, &i, op->data);
	return code ? code : fsdb_do(w, FSDB_HOLD, WITH(num(i.a.ino), num(op->session)));
}

int tree_link(struct fsdb_work *w, const struct fs_op *op, struct fs_reply *reply)
{
	struct stored_inode directory, i;
	uint64_t existing;
	int code = fsdb_inode_get(w, op->ino, &i);

	if (!code)
		code = fsdb_inode_get_dir(w, op->to, &directory);
	if (!code)
		code = tree_check_name(op->to_name);
	if (code)
		return code;
	code = tree_is_dots(op->to_name) ? EEXIST : tree_entry(w, op->to, op->to_name, &existing);
	if (code != ENOENT)
		return code ? code : EEXIST;
	if (S_ISDIR(i.a.mode))
		return EPERM;
	if ((i.a.nlink == 0 && !(op->flags & FS_HELD)) || directory.a.nlink == 0)
		return ENOENT;
	if (i.a.nlink >= FSDB_LINKS_MAX)
		return EMLINK;
	i.a.nlink++;
	i.a.ctime_ns = w->now_ns;
	code = fsdb_inode_set(w, &i);
	if (!code)
		code = add_entry(w, &directory, op->to_name, &i);
	reply->number = directory.a.generation;
	reply->has_attr = true;
	reply->attr = fsdb_inode_attr(&i);
	return code;
}

int tree_remove(struct fsdb_work *w, const struct fs_op *op, struct fs_reply *reply)
{
	bool want_dir = op->flags & FS_DIR;
	uint64_t holder = op->flags & FS_HELD ? op->session : 0, ino;
	struct stored_inode directory, i;
	int code = fsdb_inode_get_dir(w, op->ino, &directory);

	if (!code && tree_is_dots(op->name))
		code = !want_dir ? EISDIR : op->name.n == 1 ? EINVAL : ENOTEMPTY;
	if (!code)
		code = tree_entry(w, op->ino, op->name, &ino);
	if (!code)
		code = fsdb_inode_get(w, ino, &i);
	if (code)
		return code;
	if (S_ISDIR(i.a.mode) != want_dir)
		return want_dir ? ENOTDIR : EISDIR;
	int any = want_dir ? fsdb_has(w, FSDB_ENTRY_ANY, WITH(num(ino))) : 0;
	if (any)
		return any < 0 ? any : ENOTEMPTY;
	code = fsdb_do(w, FSDB_ENTRY_DROP, WITH(num(op->ino), bytes(op->name)));
	directory.a.nlink -= want_dir;
	fsdb_inode_touch(&directory, w->now_ns);
	if (!code)
		code = fsdb_inode_set(w, &directory);
	if (!code)
		code = fsdb_inode_unlink(w, &i, holder);
	reply->number = directory.a.generation;
	reply->has_attr = true;
	reply->attr = fsdb_inode_attr(&i);
	return code;
}
