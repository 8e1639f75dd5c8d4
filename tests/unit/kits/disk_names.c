#include "tests/unit/kits/disk_names.h"

#include <assert.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

void *must(void *p)
{
	assert(p);
	return p;
}

static void image_reserve(struct image *im, uint64_t n)
{
	if (n > im->cap) {
		im->cap = n > im->cap * 2 ? n : im->cap * 2;
		im->bytes = must(realloc(im->bytes, im->cap));
	}
}

void image_size(struct image *im, uint64_t n)
{
	image_reserve(im, n);
	if (n > im->n)
		memset(im->bytes + im->n, 0, n - im->n);
	im->n = n;
}

void image_put(struct image *im, uint64_t offset, const void *p, size_t n)
{
	if (offset + n > im->n)
		image_size(im, offset + n);
	if (n > 0)
		memcpy(im->bytes + offset, p, n);
}

void image_copy(struct image *to, const struct image *from)
{
	image_reserve(to, from->n);
	to->n = from->n;
	image_put(to, 0, from->bytes, from->n);
}

void pieces_drop(struct inode *in)
{
	while (in->pieces) {
		struct piece *p = in->pieces;
		in->pieces = p->next;
		free(p);
	}
	in->pieces_end = &in->pieces;
}

void piece_apply(struct inode *in, const struct piece *p, size_t n)
{
	if (p->cut)
		image_size(&in->good, p->offset);
	else
		image_put(&in->good, p->offset, p->bytes, n);
}

struct inode *inode_new(void)
{
	struct inode *in = must(calloc(1, sizeof *in));

	in->pieces_end = &in->pieces;
	return in;
}

void inode_unref(struct inode *in)
{
	if (!in || --in->refs > 0)
		return;
	pieces_drop(in);
	free(in->seen.bytes);
	free(in->good.bytes);
	free(in);
}

struct name *name_find(struct names *list, const char *path)
{
	for (unsigned i = 0; i < list->n; i++)
		if (strcmp(list->row[i].path, path) == 0)
			return &list->row[i];
	return NULL;
}

void name_remove(struct names *list, const char *path)
{
	struct name *row = name_find(list, path);

	if (!row)
		return;
	free(row->path);
	inode_unref(row->inode);
	*row = list->row[--list->n];
}

void name_set(struct names *list, const char *path, struct inode *in)
{
	in->refs++;
	name_remove(list, path);
	assert(list->n < NAMES_MAX);
	list->row[list->n++] = (struct name){must(strdup(path)), in};
}

static bool is_under(const char *path, const char *dir)
{
	size_t n = strlen(dir);

	return strncmp(path, dir, n) == 0 && path[n] == '/';
}

bool names_under(const struct names *list, const char *dir)
{
	for (unsigned i = 0; i < list->n; i++)
		if (is_under(list->row[i].path, dir))
			return true;
	return false;
}

/* Returns the path after moving it from one directory to another. The caller frees it. */
static char *path_moved(const char *path, const char *from, const char *to)
{
	const char *rest = path + strlen(from);
	char *moved = must(malloc(strlen(to) + strlen(rest) + 1));

	strcpy(moved, to);
	strcat(moved, rest);
	return moved;
}

static void dir_rename(struct names *list, const char *from, const char *to)
{
	name_remove(list, to); /* the target may be an empty directory */
	for (unsigned i = 0; i < list->n; i++) {
		char *path = list->row[i].path;
		if (strcmp(path, from) != 0 && !is_under(path, from))
			continue;
		list->row[i].path = path_moved(path, from, to);
		free(path);
	}
}

void change_apply(struct names *list, const struct change *c)
{
	if (!c->inode) {
		dir_rename(list, c->from, c->to);
		return;
	}
	if (c->from) {
		struct name *row = name_find(list, c->from);
		/* The renamed file never existed, since an earlier change was lost. */
		if (!row || row->inode != c->inode)
			return;
	}
	if (c->to)
		name_set(list, c->to, c->inode);
	if (c->from)
		name_remove(list, c->from);
}

void change_lost(const struct change *lost)
{
	for (struct change *c = lost->next; c; c = c->next) {
		char **paths[] = {&c->from, &c->to};
		for (int i = 0; i < 2; i++) {
			char *path = *paths[i];
			if (!path ||
			    (!is_under(path, lost->to) && (i == 1 || strcmp(path, lost->to) != 0)))
				continue;
			*paths[i] = path_moved(path, lost->to, lost->from);
			free(path);
		}
	}
}

bool names_show(const struct names *list, unsigned at, const char *dir, char *ret_name, size_t size)
{
	const char *path = list->row[at].path;

	if (!is_under(path, dir))
		return false;
	const char *name = path + strlen(dir) + 1;
	size_t n = strcspn(name, "/");
	snprintf(ret_name, size, "%.*s", (int)n, name);
	n += (size_t)(name - path);
	for (unsigned i = 0; i < at; i++) {
		const char *before = list->row[i].path;
		if (strncmp(before, path, n) == 0 && (before[n] == '/' || !before[n]))
			return false;
	}
	return true;
}
