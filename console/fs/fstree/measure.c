#include "console/fs/fstree/list.h"
#include "common/prng.h"
#include "console/fs/fstree/place.h"

#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#define MAPS_AT_ONCE 32

/* What was counted: a hash table of numbers, 0: free. */
struct counted_set {
	uint64_t *table;
	size_t n, cap;
};

struct measuring {
	struct fstree_run run;
	struct buf path;
	fstree_dir *directory;
	struct counted_set linked, chunks;
	struct fs_op maps[MAPS_AT_ONCE]; /* of the current directory's files, not yet sent */
	size_t maps_n;
	struct buf body;
};

/* --- what several names or files share --- */

static uint64_t *place_of(const struct counted_set *s, uint64_t number)
{
	size_t at = number * UINT64_C(0x9e3779b97f4a7c15) % s->cap;

	while (s->table[at] && s->table[at] != number)
		at = (at + 1) % s->cap;
	return &s->table[at];
}

static bool grow(struct counted_set *s)
{
	struct counted_set more = {.n = s->n, .cap = s->cap ? s->cap * 2 : 1024};

	if (!(more.table = calloc(more.cap, sizeof *more.table)))
		return false;
	for (size_t i = 0; i < s->cap; i++) {
		if (s->table[i])
			*place_of(&more, s->table[i]) = s->table[i];
	}
	free(s->table);
	*s = more;
	return true;
}

static bool is_first(struct measuring *m, struct counted_set *s, uint64_t number)
{
	if (s->n * 2 >= s->cap && !grow(s)) {
		fstree_no_memory(&m->run, "no memory to measure so many files");
		return false;
	}
	uint64_t *at = place_of(s, number);
	bool first = *at == 0;
	*at = number;
	s->n += first;
	return first;
}

/* --- chunks --- */

/* Returns where the last piece ends. */
static uint64_t add_pieces(struct measuring *m, struct slice pieces, struct fstree_usage *sum)
{
	struct rd rd = rd_of(pieces);
	struct fs_piece p;
	uint64_t end = 0;

	while (fs_piece_next(&rd, &p)) {
		struct prng hash = {p.session};
		end = p.offset + p.length;
		if (p.session == 0)
			sum->inline_bytes += p.length;
		else if (is_first(m, &m->chunks, prng_next(&hash) + p.number))
			sum->chunk_bytes += chunk_disk_bytes(p.chunk_length) * p.nodes_n;
	}
	return end;
}

/* Sends the waiting FS_MAP operations, and again for the files with more pieces. Files that were
 * removed or replaced meanwhile are left out. */
static void add_chunks(struct measuring *m, struct fstree_usage *sum)
{
	struct fs_reply replies[MAPS_AT_ONCE];
	struct err why = {0};

	while (m->maps_n > 0 && fstree_ok(&m->run)) {
		size_t n = m->maps_n;
		m->maps_n = 0;
		if (volume_ask(m->run.t->volume, m->maps, n, 0, &m->body, replies, &why)) {
			fstree_fail(&m->run, &why);
			return;
		}
		for (size_t i = 0; i < n; i++) {
			if (replies[i].error || replies[i].attr.flags & FS_INLINE)
				continue;
			m->maps[i].offset = add_pieces(m, replies[i].data, sum);
			if (replies[i].more)
				m->maps[m->maps_n++] = m->maps[i];
		}
	}
	m->maps_n = 0;
}

/* --- the tree --- */

static void add_file(struct measuring *m, const struct fs_attr *attr, struct fstree_usage *sum)
{
	if (attr->nlink > 1 && !is_first(m, &m->linked, attr->ino))
		return;
	sum->files++;
	sum->bytes += attr->size;
	sum->stored += attr->stored;
	if (attr->flags & FS_INLINE)
		sum->inline_bytes += attr->stored;
	else if (attr->stored)
		m->maps[m->maps_n++] = (struct fs_op){.verb = FS_MAP, .ino = attr->ino};
	if (m->maps_n == MAPS_AT_ONCE)
		add_chunks(m, sum);
}

static void measure_dir(struct measuring *m, uint64_t directory, unsigned depth,
			struct fstree_usage *ret_sum)
{
	struct fstree_usage sum = {.dirs = 1}, below;
	struct fstree_list l;
	struct fs_entry entry;

	fstree_list_init(&l, &m->run, directory);
	while (fstree_list_next(&l, buf_str(&m->path), &entry)) {
		if (!S_ISDIR(entry.attr.mode)) {
			add_file(m, &entry.attr, &sum);
			continue;
		}
		add_chunks(m, &sum);
		size_t before = m->path.len;
		if (before == 0 || m->path.data[before - 1] != '/')
			buf_append(&m->path, "/", 1);
		buf_append(&m->path, entry.name.p, entry.name.n);
		measure_dir(m, entry.ino, depth + 1, &below);
		buf_cut(&m->path, before);
		sum.files += below.files;
		sum.dirs += below.dirs;
		sum.bytes += below.bytes;
		sum.stored += below.stored;
		sum.chunk_bytes += below.chunk_bytes;
		sum.inline_bytes += below.inline_bytes;
	}
	add_chunks(m, &sum);
	fstree_list_done(&l);
	if (m->directory && fstree_ok(&m->run))
		m->directory(m->run.t->ctx, buf_str(&m->path), depth, &sum);
	*ret_sum = sum;
}

int fstree_measure(const struct fstree *t, const char *path, fstree_dir *directory,
		   struct fstree_usage *ret_usage, struct err *e)
{
	struct measuring m = {.directory = directory};
	struct fstree_usage sum = {0};
	struct fstree_count count;
	struct fstree_place place;
	int rc = fstree_begin(&m.run, t, e);

	buf_init(&m.body, SQL_ANSWER_BYTES_MAX);
	buf_init(&m.path, 1u << 20);
	buf_append(&m.path, path, strlen(path));
	if (rc == 0)
		rc = fstree_find(&m.run, path, false, &place, &m.run.failed);
	if (rc == 0 && place.error)
		rc = err_set(&m.run.failed, ERR_NOT_FOUND, "%s: %s", path, strerror(place.error));
	if (rc == 0 && S_ISDIR(place.attr.mode))
		measure_dir(&m, place.attr.ino, 0, &sum);
	else if (rc == 0)
		add_file(&m, &place.attr, &sum);
	add_chunks(&m, &sum);
	int code = fstree_end(&m.run, &count, e);
	free(m.linked.table);
	free(m.chunks.table);
	buf_done(&m.body);
	buf_done(&m.path);
	if (rc == 0 && code == 0)
		*ret_usage = sum;
	return rc ? rc : code;
}
