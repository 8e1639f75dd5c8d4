#include "console/fs/fstree/batch.h"
#include "console/fs/fstree/list.h"
#include "console/fs/fstree/place.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

struct removal {
	struct fstree_run run; /* first, so that callbacks find it */
	struct fstree_batch batch;
	struct buf path;
};

struct remove_item {
	bool directory;
	uint64_t bytes;
	char path[];
};

static void removed(struct fstree_run *r, void *ctx, const int *errors, unsigned n)
{
	struct remove_item *item = ctx;

	(void)n;
	if (r && errors && errors[0] && errors[0] != ENOENT) {
		fstree_problem(r, item->path, "%s",
			       errors[0] == ENOTEMPTY
				       ? "directory is not empty: entries remain or were added"
				       : strerror(errors[0]));
	} else if (r && errors) {
		r->count.files += !item->directory;
		r->count.dirs += item->directory;
		r->count.bytes += item->bytes;
	}
	free(item);
}

static void remove_entry(struct removal *w, uint64_t directory, struct slice name,
			 const struct fs_attr *attr)
{
	bool is_dir = S_ISDIR(attr->mode);
	struct fs_op op = {
		.verb = FS_REMOVE, .ino = directory, .name = name, .flags = is_dir ? FS_DIR : 0};
	struct remove_item *item = malloc(sizeof *item + w->path.len + 1);

	if (!item) {
		fstree_no_memory(&w->run, "no memory to remove files");
		return;
	}
	item->directory = is_dir;
	item->bytes = is_dir ? 0 : attr->size;
	memcpy(item->path, buf_str(&w->path), w->path.len + 1);
	fstree_change(&w->batch, &op, 1, 0, removed, item);
}

static void remove_inside(struct removal *w, uint64_t directory)
{
	struct fstree_list l;
	struct fs_entry entry;

	fstree_list_init(&l, &w->run, directory);
	while (fstree_list_next(&l, buf_str(&w->path), &entry)) {
		size_t before = w->path.len;
		buf_append(&w->path, "/", 1);
		buf_append(&w->path, entry.name.p, entry.name.n);
		if (S_ISDIR(entry.attr.mode))
			remove_inside(w, entry.ino);
		remove_entry(w, directory, entry.name, &entry.attr);
		buf_cut(&w->path, before);
	}
	fstree_list_done(&l);
}

static void remove_path(struct removal *w, const char *path)
{
	unsigned flags = w->run.t->flags;
	struct fstree_place place;
	struct err why = {0};

	buf_clear(&w->path);
	buf_append(&w->path, path, strlen(path));
	if (fstree_find(&w->run, path, false, &place, &why)) {
		fstree_fail(&w->run, &why);
	} else if (place.error == ENOENT && flags & FSTREE_FORCE) {
		return;
	} else if (place.error) {
		fstree_problem(&w->run, path, "%s", strerror(place.error));
	} else if (!place.name[0]) {
		fstree_problem(&w->run, path, "cannot be removed; only its contents can");
	} else if (S_ISDIR(place.attr.mode) && !(flags & FSTREE_RECURSIVE)) {
		fstree_problem(&w->run, path, "is a directory; use -r to remove it recursively");
	} else {
		if (S_ISDIR(place.attr.mode))
			remove_inside(w, place.attr.ino);
		remove_entry(w, place.directory, slice_str(place.name), &place.attr);
	}
}

int fstree_remove(const struct fstree *t, const char *const *paths, size_t n,
		  struct fstree_count *ret_count, struct err *e)
{
	struct removal w;
	int rc = fstree_begin(&w.run, t, e);

	fstree_batch_init(&w.batch, &w.run);
	buf_init(&w.path, 1u << 20);
	for (size_t i = 0; rc == 0 && fstree_ok(&w.run) && i < n; i++)
		remove_path(&w, paths[i]);
	if (rc == 0)
		fstree_batch_flush(&w.batch);
	int code = fstree_end(&w.run, ret_count, e);
	fstree_batch_done(&w.batch);
	buf_done(&w.path);
	return rc ? rc : code;
}
