#include "console/fs/fstree/put_state.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define TIME_MAX_S (INT64_MAX / 1000000000 - 1)

int64_t put_mtime_ns(const struct stat *st)
{
	int64_t s = st->st_mtim.tv_sec;

	s = s > TIME_MAX_S ? TIME_MAX_S : s < -TIME_MAX_S ? -TIME_MAX_S : s;
	return s * 1000000000 + st->st_mtim.tv_nsec;
}

void put_check_mtime(struct put *p, const struct stat *st)
{
	int64_t s = st->st_mtim.tv_sec;

	if (s > TIME_MAX_S || s < -TIME_MAX_S)
		fstree_problem(&p->run, buf_str(&p->path),
			       "the modification time is outside the years 1678 to 2262; the "
			       "nearest possible time is used");
}

struct fs_op put_make_op(const struct put *p, const struct stat *st, uint64_t ino)
{
	return (struct fs_op){
		.verb = FS_MAKE,
		.session = p->run.session,
		.to = ino,
		.mode = st->st_mode,
		.uid = p->root ? st->st_uid : geteuid(),
		.gid = p->root ? st->st_gid : getegid(),
		.rdev = S_ISCHR(st->st_mode) || S_ISBLK(st->st_mode) ? (uint32_t)st->st_rdev : 0,
	};
}

/* --- creating an entry at its destination --- */

enum item_kind { ITEM_FILE, ITEM_DIR, ITEM_MORE };

struct put_item {
	enum item_kind kind; /* what is counted */
	bool temporary;	     /* the last operation removes a temporary name, if it is still there */
	uint64_t bytes;
	uint64_t directory; /* not 0: the first operation makes `name` there, its final place */
	char name[FS_NAME_MAX + 1];
	char path[];
};

const char *put_reason(int error)
{
	switch (error) {
	case EEXIST:
		return "another client has created an entry with this name";
	case EISDIR:
		return "cannot replace a directory with a file";
	case ENOTDIR:
		return "cannot replace a file with a directory";
	case ENOENT:
		return "the destination or its directory no longer exists";
	case EHOSTDOWN:
		return "part of it was stored only on a node that is being removed; put it again";
	default:
		return strerror(error);
	}
}

/* A file that was made but got no contents, for lack of space, must not stay. */
static void remove_incomplete(struct fstree_run *r, const struct put_item *item)
{
	struct fs_op op = {
		.verb = FS_REMOVE, .ino = item->directory, .name = slice_str(item->name)};
	struct fs_reply reply;
	struct err why = {0};
	struct buf body;

	buf_init(&body, 1024);
	if (volume_ask(r->t->volume, &op, 1, 0, &body, &reply, &why))
		fstree_fail(r, &why);
	buf_done(&body);
}

static void made(struct fstree_run *r, void *ctx, const int *errors, unsigned n)
{
	struct put_item *item = ctx;
	int error = 0;

	for (unsigned i = 0; errors && i < n - item->temporary && !error; i++)
		error = errors[i];
	if (r && errors && error) {
		fstree_problem(r, item->path, "%s", put_reason(error));
		if (item->directory && errors[0] == 0 && (error == EDQUOT || error == ENOSPC))
			remove_incomplete(r, item);
	} else if (r && errors) {
		r->count.files += item->kind == ITEM_FILE;
		r->count.dirs += item->kind == ITEM_DIR;
		r->count.bytes += item->bytes;
	}
	free(item);
}

static struct put_item *item_new(struct put *p, enum item_kind kind, const char *path)
{
	size_t n = strlen(path) + 1;
	struct put_item *item = malloc(sizeof *item + n);

	if (!item) {
		fstree_no_memory(&p->run, "no memory to put files");
		return NULL;
	}
	item->kind = kind;
	item->temporary = false;
	item->bytes = item->directory = 0;
	memcpy(item->path, path, n);
	return item;
}

void put_made_at(struct put *p, const struct put_place *at, const char *temp, struct fs_op *ops,
		 unsigned n, unsigned pieces, uint64_t bytes, const char *path)
{
	struct put_item *item = item_new(p, ITEM_FILE, path);

	if (!item)
		return;
	item->bytes = bytes;
	item->temporary = temp != NULL;
	item->directory = temp ? 0 : at->directory;
	snprintf(item->name, sizeof item->name, "%s", at->name);
	for (unsigned i = 1; i < n; i++)
		ops[i].flags |= FS_AFTER;
	if (temp) {
		ops[n++] = (struct fs_op){
			.verb = FS_RENAME,
			.flags = FS_AFTER,
			.ino = at->directory,
			.name = slice_str(temp),
			.to = at->directory,
			.to_name = slice_str(at->name),
		};
		ops[n++] = (struct fs_op){
			.verb = FS_REMOVE,
			.ino = at->directory,
			.name = slice_str(temp),
		};
	}
	fstree_change(&p->batch, ops, n, pieces, made, item);
}

void put_at(struct put *p, const struct put_place *at, struct fs_op *ops, unsigned n,
	    unsigned pieces, uint64_t bytes, const char *path)
{
	char temp[FSTREE_TEMP_MAX];

	if (S_ISDIR(at->exists)) {
		fstree_problem(&p->run, path, "%s", put_reason(EISDIR));
		return;
	}
	if (!at->fresh)
		fstree_temp_name(&p->run, temp);
	struct slice name = slice_str(at->fresh ? at->name : temp);
	if (ops[0].verb == FS_LINK) {
		ops[0].to = at->directory;
		ops[0].to_name = name;
	} else {
		ops[0].ino = at->directory;
		ops[0].name = name;
		ops[0].flags |= FS_EXCLUSIVE;
	}
	put_made_at(p, at, at->fresh ? NULL : temp, ops, n, pieces, bytes, path);
}

void put_more(struct put *p, struct fs_op *ops, unsigned n, unsigned pieces, const char *path)
{
	struct put_item *item = item_new(p, ITEM_MORE, path);

	if (item)
		fstree_change(&p->batch, ops, n, pieces, made, item);
}

/* --- what is neither a directory nor a file --- */

void put_other(struct put *p, int dir, const char *name, const struct stat *st,
	       const struct put_place *at)
{
	const char *path = buf_str(&p->path);
	char target[FS_PATH_MAX];
	struct err why = {0};
	uint64_t ino;
	ssize_t n = 0;

	if (!S_ISLNK(st->st_mode) && !p->root) {
		fstree_problem(&p->run, path,
			       "skipped: only root can put devices, pipes and sockets");
		return;
	}
	if (S_ISLNK(st->st_mode) && (n = readlinkat(dir, name, target, sizeof target)) < 0) {
		fstree_problem(&p->run, path, "%s", strerror(errno));
		return;
	}
	if (volume_inode(p->run.t->volume, &ino, &why)) {
		fstree_fail(&p->run, &why);
		return;
	}
	struct fs_op ops[4] = {
		put_make_op(p, st, ino),
		{.verb = FS_SET, .ino = ino, .has = FS_HAS_MTIME, .mtime_ns = put_mtime_ns(st)}};
	ops[0].data = slice_of(target, (size_t)n);
	put_at(p, at, ops, 2, 0, 0, path);
}

/* --- directories --- */

uint64_t put_directory(struct put *p, const struct stat *st, const struct put_place *at)
{
	const char *path = buf_str(&p->path);
	struct err why = {0};
	uint64_t ino;

	if (S_ISDIR(at->exists)) {
		p->run.count.dirs++;
		return at->ino;
	}
	if (at->exists) {
		fstree_problem(&p->run, path, "%s", put_reason(ENOTDIR));
		return 0;
	}
	struct put_item *item = item_new(p, ITEM_DIR, path);
	if (!item || volume_inode(p->run.t->volume, &ino, &why)) {
		free(item);
		fstree_fail(&p->run, &why);
		return 0;
	}
	struct fs_op op = put_make_op(p, st, ino);
	op.ino = at->directory;
	op.name = slice_str(at->name);
	op.flags = FS_EXCLUSIVE;
	/* Clear setgid, or new entries would inherit its group instead of keeping their own. */
	op.mode &= ~(uint32_t)S_ISGID;
	fstree_change(&p->batch, &op, 1, 0, made, item);
	return ino;
}

/* An element of put.dirs, followed by the directory's path. */
struct put_dir_attrs {
	uint64_t ino;
	uint32_t mode, uid, gid;
	uint32_t path_bytes; /* with its NUL */
	int64_t mtime_ns;
};

void put_directory_end(struct put *p, int fd, const struct stat *st, uint64_t ino)
{
	const char *path = buf_str(&p->path);
	struct put_dir_attrs end = {
		.ino = ino,
		.mode = st->st_mode,
		.uid = st->st_uid,
		.gid = st->st_gid,
		.path_bytes = (uint32_t)strlen(path) + 1,
		.mtime_ns = put_mtime_ns(st),
	};
	struct fs_op ops[PUT_OPS_MAX];
	struct buf attributes;

	buf_append(&p->dirs, &end, sizeof end);
	buf_append(&p->dirs, path, end.path_bytes);
	buf_init(&attributes, FS_REQUEST_BYTES_MAX / 2);
	put_attributes_read(p, fd, &attributes);
	unsigned n = put_attributes_ops(buf_slice(&attributes), ino, ops, PUT_OPS_MAX);
	if (n)
		put_more(p, ops, n, 0, path);
	buf_done(&attributes);
}

void put_directories_finish(struct put *p)
{
	struct put_dir_attrs end;

	if (!buf_ok(&p->dirs)) {
		fstree_no_memory(&p->run, "no memory for directory timestamps");
	}
	for (size_t at = 0; at < p->dirs.len && fstree_ok(&p->run); at += end.path_bytes) {
		memcpy(&end, p->dirs.data + at, sizeof end);
		at += sizeof end;
		struct fs_op op = {
			.verb = FS_SET,
			.has = FS_HAS_MODE | FS_HAS_MTIME | (p->root ? FS_HAS_UID | FS_HAS_GID : 0),
			.ino = end.ino,
			.mode = end.mode,
			.uid = p->root ? end.uid : 0,
			.gid = p->root ? end.gid : 0,
			.mtime_ns = end.mtime_ns,
		};
		put_more(p, &op, 1, 0, (const char *)p->dirs.data + at);
	}
}
