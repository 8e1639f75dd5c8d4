#include "console/fs/commands/fs_names.h"

#include "console/fs/commands/fs_pieces.h"
#include "console/cli/cli.h"

#include <string.h>
#include <sys/stat.h>

#define PAGE 500 /* entries per listing request; one more request reads their maps */
#define DIRS_BYTES_MAX (1u << 30) /* of paths that are still to be read */

/* A depth-first walk, with a stack of the directories that are still to be read. */
struct names_walk {
	struct fs_run *run;
	struct buf dirs; /* the stack; each item is an inode number, then a path */
	struct buf ends; /* the offset (size_t) of each item in `dirs` */
	fs_names_wanted *wanted;
	fs_names_found *found;
	void *ctx;
	bool is_wanted; /* `wanted` accepted a piece of the current file */
};

static void push(struct names_walk *w, uint64_t ino, struct slice path)
{
	size_t from = w->dirs.len;

	buf_append(&w->ends, &from, sizeof from);
	buf_append(&w->dirs, &ino, sizeof ino);
	buf_append(&w->dirs, path.p, path.n);
}

static bool pop(struct names_walk *w, uint64_t *ret_ino, struct buf *path)
{
	size_t from;

	if (w->ends.len == 0)
		return false;
	buf_cut(&w->ends, w->ends.len - sizeof from);
	memcpy(&from, w->ends.data + w->ends.len, sizeof from);
	memcpy(ret_ino, w->dirs.data + from, sizeof *ret_ino);
	buf_clear(path);
	buf_append(path, w->dirs.data + from + sizeof *ret_ino,
		   w->dirs.len - from - sizeof *ret_ino);
	buf_cut(&w->dirs, from);
	return true;
}

/* Implements fs_piece_taken. */
static int look_at_piece(void *ctx, const struct fs_piece *piece, struct slice inside,
			 struct err *e)
{
	struct names_walk *w = ctx;

	(void)inside, (void)e;
	w->is_wanted |= piece && w->wanted(w->ctx, piece);
	return 0;
}

static int look_at_map(struct names_walk *w, const struct fs_reply *map, struct slice path,
		       struct err *e)
{
	struct rd rd = rd_of(map->data);
	struct fs_piece piece;
	struct fs_attr attr;
	int rc = 0;

	if (map->error || (map->attr.flags & FS_INLINE))
		return 0;
	w->is_wanted = false;
	if (map->more) /* the answer had no room for all pieces */
		rc = fs_pieces_each(w->run, map->attr.ino, &attr, look_at_piece, w, e);
	while (!map->more && fs_piece_next(&rd, &piece))
		look_at_piece(w, &piece, (struct slice){0}, e);
	if (rc)
		return rc == ERR_NOT_FOUND ? 0 : rc; /* removed meanwhile */
	if (w->is_wanted)
		w->found(w->ctx, path);
	return 0;
}

/* Reads the maps of a page's files with one request. */
static int look_at_page(struct names_walk *w, struct slice directory,
			const struct fs_entry *entries, size_t n, struct err *e)
{
	static struct fs_op ops[PAGE];
	static struct fs_reply maps[PAGE];
	struct buf path, body;
	size_t files = 0;
	int rc = 0;

	buf_init(&path, 2 * FS_PATH_MAX + DIRS_BYTES_MAX);
	buf_init(&body, SQL_ANSWER_BYTES_MAX);
	for (size_t i = 0; i < n; i++) {
		if (S_ISREG(entries[i].type))
			ops[files++] = (struct fs_op){
				.verb = FS_MAP, .ino = entries[i].ino, .length = INT64_MAX};
	}
	if (files)
		rc = volume_ask(w->run->volume, ops, files, 0, &body, maps, e);
	for (size_t i = 0, k = 0; i < n && !rc; i++) {
		buf_clear(&path);
		buf_append(&path, directory.p, directory.n);
		if (directory.n)
			buf_append(&path, "/", 1);
		buf_append(&path, entries[i].name.p, entries[i].name.n);
		if (S_ISDIR(entries[i].type))
			push(w, entries[i].ino, buf_slice(&path));
		else if (S_ISREG(entries[i].type))
			rc = look_at_map(w, &maps[k++], buf_slice(&path), e);
	}
	buf_done(&path);
	buf_done(&body);
	return rc;
}

static int look_at_dir(struct names_walk *w, uint64_t ino, struct slice path, struct err *e)
{
	static struct fs_entry entries[PAGE];
	struct fs_reply page = {.more = true};
	uint8_t last[FS_NAME_MAX];
	size_t last_n = 0;
	int rc = 0;

	while (!rc && page.more && !cli_interrupted()) {
		const struct fs_op op = {.verb = FS_LIST,
					 .ino = ino,
					 .name = slice_of(last, last_n),
					 .length = PAGE};
		rc = fs_run_ask(w->run, &op, &page, e);
		if (rc == ERR_NOT_FOUND)
			return 0; /* removed meanwhile */
		size_t n = 0;
		struct rd rd = rd_of(page.data);
		while (!rc && n < PAGE && fs_entry_next(&rd, &entries[n]))
			n++;
		if (!rc && n == 0)
			break;
		if (!rc)
			rc = look_at_page(w, path, entries, n, e);
		if (!rc) {
			last_n = entries[n - 1].name.n;
			memcpy(last, entries[n - 1].name.p, last_n);
		}
	}
	return rc;
}

int fs_names_each(struct fs_run *r, fs_names_wanted *wanted, fs_names_found *found, void *ctx,
		  struct err *e)
{
	struct names_walk w = {.run = r, .wanted = wanted, .found = found, .ctx = ctx};
	struct buf path;
	uint64_t ino;
	int rc = 0;

	buf_init(&w.dirs, DIRS_BYTES_MAX);
	buf_init(&w.ends, DIRS_BYTES_MAX);
	buf_init(&path, DIRS_BYTES_MAX);
	push(&w, FS_ROOT, (struct slice){0});
	while (!rc && !cli_interrupted() && pop(&w, &ino, &path))
		rc = look_at_dir(&w, ino, buf_slice(&path), e);
	if (!rc && (!buf_ok(&w.dirs) || !buf_ok(&w.ends) || !buf_ok(&path)))
		rc = err_set(e, ERR_NOMEM, "out of memory for directory names");
	buf_done(&w.dirs);
	buf_done(&w.ends);
	buf_done(&path);
	return rc;
}
