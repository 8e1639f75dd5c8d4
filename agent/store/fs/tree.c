#include "agent/store/fs/tree.h"

#include "agent/store/fs/session.h"

#include <errno.h>

/* Responds to a create request with the existing file. */
static int answer_existing(struct fsdb_work *w, const struct fs_op *op, uint64_t ino,
			   struct fs_reply *reply)
{
	struct inode i;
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
static void inherit(const struct inode *folder, struct inode *i)
{
	if (!(folder->a.mode & S_ISGID))
		return;
	i->a.gid = folder->a.gid;
	if (S_ISDIR(i->a.mode))
		i->a.mode |= S_ISGID;
}

static int add_entry(struct fsdb_work *w, struct inode *folder, struct slice name,
		     const struct inode *i)
{
	int code = fsdb_do(
		w, FSDB_ENTRY_ADD,
		WITH(num(folder->a.ino), bytes(name), num(i->a.ino), num(i->a.mode & S_IFMT)));

	fsdb_inode_touch(folder, w->now_ns);
	return code ? code : fsdb_inode_set(w, folder);
}

static struct inode new_inode(const struct fsdb_work *w, const struct fs_op *op)
{
	return (struct inode){.a = {.mode = op->mode,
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
	bool is_folder = S_ISDIR(op->mode);
	struct inode folder, i = new_inode(w, op);
	uint64_t existing = 0;
	int code = fsdb_inode_get_folder(w, op->ino, &folder);

	if (!code)
		code = tree_check_name(op->name);
	if (!code)
		code = check_make(op);
	if (code)
		return code;
	code = tree_is_dots(op->name) ? EEXIST : tree_entry(w, op->ino, op->name, &existing);
	if (code != ENOENT)
		return code ? code : answer_existing(w, op, existing, reply);
	if (folder.a.nlink == 0) /* removed, and still open */
		return ENOENT;
	if (is_folder && folder.a.nlink == UINT32_MAX)
		return EMLINK;
	code = fsdb_inode_number(w, op->to, &i.a.ino);
	if (code)
		return code;
	inherit(&folder, &i);
	folder.a.nlink += is_folder;
	code = fsdb_inode_add(w, &i, op->data);
	if (!code)
		code = add_entry(w, &folder, op->name, &i);
	reply->number = folder.a.generation;
	reply->has_attr = true;
	reply->attr = fsdb_inode_attr(&i);
	return code;
}

int tree_make_unnamed(struct fsdb_work *w, const struct fs_op *op, struct fs_reply *reply)
{
	struct inode folder, i = new_inode(w, op);
	int code = S_ISREG(op->mode) && !op->data.n ? fsdb_session_check(w, op->session) : EINVAL;

	if (!code)
		code = fsdb_inode_get_folder(w, op->ino, &folder);
	if (!code)
		code = fsdb_inode_number(w, 0, &i.a.ino);
	if (code)
		return code;
	inherit(&folder, &i);
	i.a.nlink = 0;
	reply->has_attr = true;
	reply->attr = fsdb_inode_attr(&i);
	code = fsdb_inode_add(w, &i, op->data);
	return code ? code : fsdb_do(w, FSDB_HOLD, WITH(num(i.a.ino), num(op->session)));
}

int tree_link(struct fsdb_work *w, const struct fs_op *op, struct fs_reply *reply)
{
	struct inode folder, i;
	uint64_t existing;
	int code = fsdb_inode_get(w, op->ino, &i);

	if (!code)
		code = fsdb_inode_get_folder(w, op->to, &folder);
	if (!code)
		code = tree_check_name(op->to_name);
	if (code)
		return code;
	code = tree_is_dots(op->to_name) ? EEXIST : tree_entry(w, op->to, op->to_name, &existing);
	if (code != ENOENT)
		return code ? code : EEXIST;
	if (S_ISDIR(i.a.mode))
		return EPERM;
	if ((i.a.nlink == 0 && !(op->flags & FS_HELD)) || folder.a.nlink == 0)
		return ENOENT;
	if (i.a.nlink >= FSDB_LINKS_MAX)
		return EMLINK;
	i.a.nlink++;
	i.a.ctime_ns = w->now_ns;
	code = fsdb_inode_set(w, &i);
	if (!code)
		code = add_entry(w, &folder, op->to_name, &i);
	reply->number = folder.a.generation;
	reply->has_attr = true;
	reply->attr = fsdb_inode_attr(&i);
	return code;
}

int tree_remove(struct fsdb_work *w, const struct fs_op *op, struct fs_reply *reply)
{
	bool want_folder = op->flags & FS_FOLDER;
	uint64_t holder = op->flags & FS_HELD ? op->session : 0, ino;
	struct inode folder, i;
	int code = fsdb_inode_get_folder(w, op->ino, &folder);

	if (!code && tree_is_dots(op->name))
		code = !want_folder ? EISDIR : op->name.n == 1 ? EINVAL : ENOTEMPTY;
	if (!code)
		code = tree_entry(w, op->ino, op->name, &ino);
	if (!code)
		code = fsdb_inode_get(w, ino, &i);
	if (code)
		return code;
	if (S_ISDIR(i.a.mode) != want_folder)
		return want_folder ? ENOTDIR : EISDIR;
	int any = want_folder ? fsdb_has(w, FSDB_ENTRY_ANY, WITH(num(ino))) : 0;
	if (any)
		return any < 0 ? any : ENOTEMPTY;
	code = fsdb_do(w, FSDB_ENTRY_DROP, WITH(num(op->ino), bytes(op->name)));
	folder.a.nlink -= want_folder;
	fsdb_inode_touch(&folder, w->now_ns);
	if (!code)
		code = fsdb_inode_set(w, &folder);
	if (!code)
		code = fsdb_inode_unlink(w, &i, holder);
	reply->number = folder.a.generation;
	reply->has_attr = true;
	reply->attr = fsdb_inode_attr(&i);
	return code;
}
