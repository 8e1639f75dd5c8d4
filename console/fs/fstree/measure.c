#include "console/fs/fstree/list.h"
#include "console/fs/fstree/place.h"

#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

struct measuring {
	struct fstree_run run;
	struct buf path;
	fstree_folder *folder;
	/* Files with several names that were counted: a hash table of their numbers, 0: free. */
	uint64_t *linked;
	size_t linked_n, linked_cap;
};

/* --- files with several names --- */

static void put_number(uint64_t *table, size_t cap, uint64_t ino)
{
	size_t at = ino * UINT64_C(0x9e3779b97f4a7c15) % cap;

	while (table[at] && table[at] != ino)
		at = (at + 1) % cap;
	table[at] = ino;
}

static bool grow(struct measuring *m)
{
	size_t cap = m->linked_cap ? m->linked_cap * 2 : 1024;
	uint64_t *table = calloc(cap, sizeof *table);

	if (!table) {
		fstree_no_memory(&m->run, "no memory for so many files with several names");
		return false;
	}
	for (size_t i = 0; i < m->linked_cap; i++) {
		if (m->linked[i])
			put_number(table, cap, m->linked[i]);
	}
	free(m->linked);
	m->linked = table;
	m->linked_cap = cap;
	return true;
}

static bool is_first_name(struct measuring *m, const struct fs_attr *attr)
{
	if (attr->nlink < 2)
		return true;
	if (m->linked_n * 2 >= m->linked_cap && !grow(m))
		return false;
	size_t at = attr->ino * UINT64_C(0x9e3779b97f4a7c15) % m->linked_cap;
	while (m->linked[at] && m->linked[at] != attr->ino)
		at = (at + 1) % m->linked_cap;
	bool first = m->linked[at] == 0;
	m->linked[at] = attr->ino;
	m->linked_n += first;
	return first;
}

/* --- the tree --- */

static void add_file(struct measuring *m, const struct fs_attr *attr, struct fstree_usage *sum)
{
	if (!is_first_name(m, attr))
		return;
	sum->files++;
	sum->bytes += attr->size;
	sum->stored += attr->stored;
}

static void measure_folder(struct measuring *m, uint64_t folder, unsigned depth,
			   struct fstree_usage *ret_sum)
{
	struct fstree_usage sum = {.folders = 1}, below;
	struct fstree_list l;
	struct fs_entry entry;

	fstree_list_init(&l, &m->run, folder);
	while (fstree_list_next(&l, buf_str(&m->path), &entry)) {
		if (!S_ISDIR(entry.attr.mode)) {
			add_file(m, &entry.attr, &sum);
			continue;
		}
		size_t before = m->path.len;
		if (before == 0 || m->path.data[before - 1] != '/')
			buf_append(&m->path, "/", 1);
		buf_append(&m->path, entry.name.p, entry.name.n);
		measure_folder(m, entry.ino, depth + 1, &below);
		buf_cut(&m->path, before);
		sum.files += below.files;
		sum.folders += below.folders;
		sum.bytes += below.bytes;
		sum.stored += below.stored;
	}
	fstree_list_done(&l);
	if (m->folder && fstree_ok(&m->run))
		m->folder(m->run.t->ctx, buf_str(&m->path), depth, &sum);
	*ret_sum = sum;
}

int fstree_measure(const struct fstree *t, const char *path, fstree_folder *folder,
		   struct fstree_usage *ret_usage, struct err *e)
{
	struct measuring m = {.folder = folder};
	struct fstree_usage sum = {0};
	struct fstree_count count;
	struct fstree_place place;
	int rc = fstree_begin(&m.run, t, e);

	buf_init(&m.path, 1u << 20);
	buf_append(&m.path, path, strlen(path));
	if (rc == 0)
		rc = fstree_find(&m.run, path, false, &place, &m.run.failed);
	if (rc == 0 && place.error)
		rc = err_set(&m.run.failed, ERR_NOT_FOUND, "%s: %s", path, strerror(place.error));
	if (rc == 0 && S_ISDIR(place.attr.mode))
		measure_folder(&m, place.attr.ino, 0, &sum);
	else if (rc == 0)
		add_file(&m, &place.attr, &sum);
	int code = fstree_end(&m.run, &count, e);
	free(m.linked);
	buf_done(&m.path);
	if (rc == 0 && code == 0)
		*ret_usage = sum;
	return rc ? rc : code;
}
