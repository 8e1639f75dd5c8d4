#include "agent/store/fs/tree.h"

#include "agent/store/fs/body.h"
#include "agent/store/fs/session.h"

#include <errno.h>
#include <string.h>

#define LIST_MAX 5000
#define LIST_BYTES_MAX (1u << 20)
#define LINKS_FOLLOWED_MAX 40

int tree_is_dots(struct slice name)
{
	if (name.n == 0 || name.n > 2 || name.p[0] != '.' || name.p[name.n - 1] != '.')
		return 0;
	return (int)name.n;
}

int tree_check_name(struct slice name)
{
	if (name.n == 0)
		return ENOENT;
	if (memchr(name.p, '/', name.n) || memchr(name.p, 0, name.n))
		return EINVAL;
	return name.n > FS_NAME_MAX ? ENAMETOOLONG : 0;
}

int tree_entry(struct fsdb_work *w, uint64_t directory, struct slice name, uint64_t *ret_ino)
{
	sqlite3_stmt *stmt;

	if (name.n > FS_NAME_MAX)
		return ENAMETOOLONG;
	int got = fsdb_ask(w, FSDB_ENTRY_GET, &stmt, WITH(num(directory), bytes(name)));
	if (got <= 0)
		return got ? got : ENOENT;
	*ret_ino = (uint64_t)sqlite3_column_int64(stmt, 0);
	fsdb_end(stmt);
	return 0;
}

/* Puts the inode's attributes into the reply, and its target if it is a symbolic link. */
static void answer(struct fsdb_work *w, const struct stored_inode *i, struct fs_reply *reply)
{
	reply->has_attr = true;
	reply->attr = fsdb_inode_attr(i);
	buf_append(w->data, w->target, w->target_n);
}

/* Goes from a directory to its entry, which may be "." or "..". */
static int step(struct fsdb_work *w, struct stored_inode *i, struct slice name)
{
	int dots = tree_is_dots(name);
	uint64_t ino = dots == 1 ? i->a.ino : i->a.parent;
	int code = S_ISDIR(i->a.mode) ? 0 : ENOTDIR;

	if (!code && !dots)
		code = tree_entry(w, i->a.ino, name, &ino);
	return code ? code : fsdb_inode_get(w, ino, i);
}

int tree_find(struct fsdb_work *w, const struct fs_op *op, struct fs_reply *reply)
{
	struct stored_inode i;
	int code = op->session ? fsdb_session_check(w, op->session) : 0;

	if (!code)
		code = fsdb_inode_get(w, op->ino, &i);
	if (!code)
		code = step(w, &i, op->name);
	if (code)
		return code;
	answer(w, &i, reply);
	return op->flags & FS_WITH_MAP && S_ISREG(i.a.mode) ? body_map_small(w, &i, reply) : 0;
}

int tree_stat(struct fsdb_work *w, const struct fs_op *op, struct fs_reply *reply)
{
	struct stored_inode i;
	int code = fsdb_inode_get(w, op->ino, &i);

	if (!code)
		answer(w, &i, reply);
	return code;
}

/* The unresolved rest of a path, with symbolic link targets prepended. */
struct path {
	char text[FS_PATH_MAX * 2];
	size_t at, n;
};

static bool next_name(struct path *p, struct slice *ret_name)
{
	while (p->at < p->n && p->text[p->at] == '/')
		p->at++;
	size_t from = p->at;
	while (p->at < p->n && p->text[p->at] != '/')
		p->at++;
	*ret_name = slice_of(p->text + from, p->at - from);
	return p->at > from;
}

static bool is_last(const struct path *p)
{
	size_t at = p->at;

	while (at < p->n && p->text[at] == '/')
		at++;
	return at == p->n;
}

/* Replaces the link that was just read by its target, and *i by the directory it starts from. */
static int follow(struct fsdb_work *w, struct path *p, const struct stored_inode *directory,
		  struct stored_inode *i)
{
	size_t rest = p->n - p->at;

	if (w->target_n + rest > sizeof p->text)
		return ENAMETOOLONG;
	memmove(p->text + w->target_n, p->text + p->at, rest);
	memcpy(p->text, w->target, w->target_n);
	p->at = 0;
	p->n = w->target_n + rest;
	*i = *directory;
	return w->target_n && p->text[0] == '/' ? fsdb_inode_get(w, FS_ROOT, i) : 0;
}

int tree_walk(struct fsdb_work *w, const struct fs_op *op, struct fs_reply *reply)
{
	struct path path = {.n = op->name.n};
	struct stored_inode i, directory;
	struct slice name;
	unsigned links = 0;
	int code = op->name.n > FS_PATH_MAX ? ENAMETOOLONG : fsdb_inode_get(w, op->ino, &i);

	if (code)
		return code;
	memcpy(path.text, op->name.n ? (const void *)op->name.p : "", op->name.n);
	while (!code && next_name(&path, &name)) {
		directory = i;
		code = step(w, &i, name);
		if (code == ENOENT && is_last(&path))
			reply->number = directory.a.ino;
		if (code || !S_ISLNK(i.a.mode))
			continue;
		if (op->flags & FS_NOFOLLOW && path.at == path.n)
			break;
		code = ++links > LINKS_FOLLOWED_MAX ? ELOOP : follow(w, &path, &directory, &i);
	}
	if (!code && path.n && path.text[path.n - 1] == '/' && !S_ISDIR(i.a.mode))
		code = ENOTDIR;
	if (!code)
		answer(w, &i, reply);
	return code;
}

static void put_entry(struct fsdb_work *w, sqlite3_stmt *stmt, bool attrs)
{
	struct fs_entry entry = {
		.name = fsdb_blob(stmt, 0),
		.ino = (uint64_t)sqlite3_column_int64(stmt, 1),
		.type = (uint32_t)sqlite3_column_int64(stmt, 2),
		.has_attr = attrs,
	};
	struct stored_inode i;

	if (attrs) {
		fsdb_inode_read(stmt, 3, &i);
		entry.attr = fsdb_inode_attr(&i);
	}
	fs_entry_put(w->data, &entry);
}

int tree_list(struct fsdb_work *w, const struct fs_op *op, struct fs_reply *reply)
{
	bool attrs = op->flags & FS_ATTRS;
	uint64_t max = op->length && op->length < LIST_MAX ? op->length : LIST_MAX, n = 0;
	sqlite3_stmt *stmt;
	struct stored_inode i;
	int code = fsdb_inode_get_dir(w, op->ino, &i);

	if (code)
		return code;
	reply->has_attr = true;
	reply->attr = fsdb_inode_attr(&i);
	int got = fsdb_ask(w, attrs ? FSDB_LIST_ATTRS : FSDB_LIST, &stmt,
			   WITH(num(op->ino), bytes(op->name)));
	for (; got > 0 && n < max && w->data->len < LIST_BYTES_MAX; got = fsdb_next(w, stmt), n++)
		put_entry(w, stmt, attrs);
	reply->more = got > 0;
	if (got > 0)
		fsdb_end(stmt);
	return got < 0 ? got : 0;
}
