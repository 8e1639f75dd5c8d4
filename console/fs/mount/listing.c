/* Reading directories.
 *
 * The cluster returns LISTING_PAGE entries at a time, and the next page is prefetched while the
 * kernel reads the current one. An entry's offset is its number in the listing, counted from 1 and
 * including "." and "..". The kernel may continue after any offset that it was given, also an
 * earlier one, so up to LISTING_BYTES_MAX of pages are kept. For an evicted page only the preceding
 * name is kept, from which the page is read again. Offsets within that page may then be off by the
 * entries removed or added there; changes in other pages never matter.
 *
 * Entries come with their attributes while there are few, for the lookups that follow (lookup.h).
 * The kernel does not get them with READDIRPLUS: it would take a page that was fetched earlier for
 * current, and set back the size of a file that has grown since.
 */
#include "console/fs/mount/operations.h"

#include "common/array.h"
#include "common/clock.h"
#include "console/fs/mount/ask.h"
#include "console/fs/mount/dirs.h"
#include "console/fs/mount/lookup.h"
#include "console/fs/mount/save.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#define LISTING_PAGE 4096
#define LISTING_PAGE_FIRST 512
#define LISTING_ATTRS_MAX 16384 /* entries */
#define LISTING_BYTES_MAX (4u << 20)
#define LISTING_DOTS 2

struct dir_page {
	uint64_t first;	     /* offset of its first entry */
	uint64_t generation; /* of the directory, when it was read */
	uint32_t n;	     /* 0: not read yet */
	bool last;
	char *before; /* the name before it; NULL: it is the first */
	struct buf data;
	uint32_t *places; /* of entries in data; NULL: dropped */
};

struct dir_listing {
	pthread_mutex_t lock;
	struct mount *mount;
	uint64_t ino, parent;	/* parent 0: not known yet */
	uint32_t refs;		/* the handle, and the request on its way */
	struct dir_page *pages; /* the last one may not have been read yet */
	size_t n;
	size_t bytes;
	size_t asking; /* the page being requested; SIZE_MAX: none */
	uint64_t asked_us;
	int error;
	/* The kernel's request that waits for a page. */
	fuse_req_t req;
	size_t size;
	uint64_t offset;
	pid_t thread;
};

static void page_drop(struct dir_listing *l, struct dir_page *p)
{
	if (p->places)
		l->bytes -= p->data.len;
	free(p->places);
	p->places = NULL;
	buf_done(&p->data);
}

static void drop_all(struct dir_listing *l)
{
	for (size_t k = 0; k < l->n; k++) {
		page_drop(l, &l->pages[k]);
		free(l->pages[k].before);
	}
	l->n = 0;
}

static void unref(struct dir_listing *l)
{
	pthread_mutex_lock(&l->lock);
	bool last = --l->refs == 0;
	pthread_mutex_unlock(&l->lock);
	if (!last)
		return;
	drop_all(l);
	free(l->pages);
	pthread_mutex_destroy(&l->lock);
	free(l);
}

static bool add_page(struct dir_listing *l, uint64_t first, struct slice before)
{
	if (!ARRAY_GROW(l->pages, l->n))
		return false;
	char *name = before.n ? strndup((const char *)before.p, before.n) : NULL;
	if (before.n && !name)
		return false;
	l->pages[l->n++] = (struct dir_page){.first = first, .before = name};
	return true;
}

/* --- pages --- */

/* Does the name belong to a page after p? That can happen when p is read again. */
static bool is_behind(const struct dir_listing *l, const struct dir_page *p, struct slice name)
{
	if (p == &l->pages[l->n - 1])
		return false;
	struct slice end = slice_str(p[1].before);
	int order = memcmp(name.p, end.p, name.n < end.n ? name.n : end.n);
	return order > 0 || (order == 0 && name.n > end.n);
}

/* Keeps the entries of an answer. */
static int take_page(struct dir_listing *l, struct dir_page *p, const struct fs_reply *r)
{
	bool newest = p == &l->pages[l->n - 1];
	struct rd rd = rd_of(r->data);
	struct fs_entry entry = {0};
	uint32_t n = 0;

	buf_init(&p->data, r->data.n + 1);
	buf_append(&p->data, r->data.p, r->data.n);
	for (;;) {
		uint32_t place = (uint32_t)(rd.p - r->data.p);
		if (!fs_entry_next(&rd, &entry) || is_behind(l, p, entry.name))
			break;
		if (!ARRAY_GROW(p->places, n))
			return ENOMEM;
		p->places[n++] = place;
	}
	if (!p->places)
		p->places = malloc(sizeof *p->places);
	if (rd.bad || !buf_ok(&p->data) || !p->places)
		return EIO;
	p->n = newest || n < p[1].first - p->first ? n : (uint32_t)(p[1].first - p->first);
	p->last = newest && (!r->more || n == 0);
	lookup_listed(l->mount, l->thread, l->ino, r->data, l->asked_us);
	l->bytes += p->data.len;
	l->parent = r->attr.parent ? r->attr.parent : l->ino;
	if (newest && !p->last && !add_page(l, p->first + n, entry.name))
		return ENOMEM;
	return 0;
}

/* When all pages are here, and are of the same moment, the whole directory is known. */
static void know_dir(const struct dir_listing *l, const struct fs_attr *directory)
{
	const struct dir_page *end = &l->pages[l->n - 1];
	size_t n = 0;

	if (!end->last || end->first + end->n > DIRS_NAMES_MAX)
		return;
	for (size_t k = 0; k < l->n; k++)
		if (!l->pages[k].places || l->pages[k].generation != directory->generation)
			return;
	struct slice *names = malloc((end->first + end->n) * sizeof *names);
	for (size_t k = 0; names && k < l->n; k++) {
		struct rd rd = rd_of(buf_slice(&l->pages[k].data));
		struct fs_entry entry;
		while (fs_entry_next(&rd, &entry))
			names[n++] = entry.name;
	}
	if (names)
		dirs_know(l->mount, directory, names, n, l->asked_us);
	free(names);
}

static void serve(struct dir_listing *l);

static void listed(void *ctx, int status, const struct fs_reply *replies, size_t n,
		   const struct err *why)
{
	struct dir_listing *l = ctx;

	(void)n;
	pthread_mutex_lock(&l->lock);
	struct dir_page *p = l->asking < l->n ? &l->pages[l->asking] : NULL;
	l->asking = SIZE_MAX;
	int error = status ? volume_errno(why) : replies[0].error;
	/* p is NULL if the kernel has restarted the listing meanwhile. */
	if (!error && p && !p->places) {
		p->generation = replies[0].attr.generation;
		error = take_page(l, p, &replies[0]);
		if (!error)
			know_dir(l, &replies[0].attr);
	}
	l->error = error;
	if (l->req)
		serve(l);
	pthread_mutex_unlock(&l->lock);
	unref(l);
}

static void ask_page(struct dir_listing *l, size_t k)
{
	struct dir_page *p = &l->pages[k];
	struct err e = {0};
	struct fs_op op = {
		.verb = FS_LIST,
		.ino = l->ino,
		.name = p->before ? slice_str(p->before) : slice_of(NULL, 0),
		.length = k ? LISTING_PAGE : LISTING_PAGE_FIRST,
		.flags = p->first < LISTING_ATTRS_MAX ? FS_ATTRS : 0,
	};

	if (l->asking != SIZE_MAX)
		return;
	l->asking = k;
	l->refs++;
	l->asked_us = clock_mono_us();
	if (volume_start(l->mount->volume, &op, 1, k ? 0 : VOLUME_NEWEST, listed, l, &e) == 0)
		return;
	l->asking = SIZE_MAX;
	l->refs--;
	l->error = volume_errno(&e);
}

/* --- the kernel's buffer --- */

static size_t add_entry(struct dir_listing *l, char *to, size_t room, const struct fs_entry *entry,
			uint64_t offset)
{
	struct stat st = {.st_ino = entry->ino, .st_mode = entry->type};
	char name[FS_NAME_MAX + 1];

	memcpy(name, entry->name.p, entry->name.n);
	name[entry->name.n] = 0;
	return fuse_add_direntry(l->req, to, room, name, &st, (off_t)offset);
}

/* Adds entries behind *offset from one page. false: the buffer is full. */
static bool add_entries(struct dir_listing *l, const struct dir_page *p, char *buffer, size_t *used,
			uint64_t *offset)
{
	/* A page that was read again may have fewer entries than before. */
	if (*offset + 1 < p->first)
		*offset = p->first - 1;
	for (uint64_t at = *offset + 1 - p->first; at < p->n; at++) {
		struct slice data = buf_slice(&p->data);
		struct rd rd = rd_of(slice_of(data.p + p->places[at], data.n - p->places[at]));
		struct fs_entry entry;
		fs_entry_next(&rd, &entry);
		size_t size = add_entry(l, buffer + *used, l->size - *used, &entry, *offset + 1);
		if (size > l->size - *used)
			return false;
		*used += size;
		++*offset;
	}
	return true;
}

static bool add_dots(struct dir_listing *l, char *buffer, size_t *used, uint64_t *offset)
{
	while (*offset < LISTING_DOTS) {
		struct fs_entry dot = {.name = slice_str(*offset ? ".." : "."),
				       .ino = *offset ? l->parent : l->ino,
				       .type = S_IFDIR};
		size_t size = add_entry(l, buffer + *used, l->size - *used, &dot, *offset + 1);
		if (size > l->size - *used)
			return false;
		*used += size;
		++*offset;
	}
	return true;
}

static size_t find_page(const struct dir_listing *l, uint64_t offset)
{
	size_t k = l->n - 1;

	while (k && l->pages[k].first > offset)
		k--;
	return k;
}

static void answer(struct dir_listing *l, const char *buffer, size_t n, int error)
{
	fuse_req_t req = l->req;

	l->req = NULL;
	if (error)
		fuse_reply_err(req, error);
	else
		fuse_reply_buf(req, buffer, n);
}

/* Answers the kernel's readdir, or first requests the page that the answer needs. */
static void serve(struct dir_listing *l)
{
	char *buffer = malloc(l->size);
	uint64_t offset = l->offset;
	size_t used = 0, k = 0;
	bool room = buffer && l->parent && add_dots(l, buffer, &used, &offset);

	for (k = find_page(l, offset + 1); room && k < l->n; k++) {
		struct dir_page *p = &l->pages[k];
		if (!p->places)
			break;
		room = add_entries(l, p, buffer, &used, &offset);
		if (p->last)
			break;
	}
	bool missing = k < l->n && !l->pages[k].places;
	if (missing && !l->error)
		ask_page(l, k);
	if (!buffer)
		answer(l, NULL, 0, ENOMEM);
	else if (used || !missing)
		answer(l, buffer, used, 0);
	else if (l->error)
		answer(l, NULL, 0, l->error);
	free(buffer);
	for (size_t old = 0; old < k && l->bytes > LISTING_BYTES_MAX; old++)
		page_drop(l, &l->pages[old]);
	if (!missing && k + 1 < l->n && !l->pages[k + 1].places && !l->error)
		ask_page(l, k + 1);
}

static void op_readdir(fuse_req_t req, fuse_ino_t ino, size_t size, off_t offset,
		       struct fuse_file_info *fi)
{
	struct dir_listing *l = (struct dir_listing *)(uintptr_t)fi->fh;

	if (offset == 0)
		save_names(l->mount, ino, NULL);
	pthread_mutex_lock(&l->lock);
	l->req = req;
	l->size = size;
	l->offset = (uint64_t)offset;
	l->thread = fuse_req_ctx(req)->pid;
	l->error = 0;
	if (offset == 0) {
		drop_all(l);
		if (!add_page(l, LISTING_DOTS + 1, slice_of(NULL, 0))) {
			answer(l, NULL, 0, ENOMEM);
			pthread_mutex_unlock(&l->lock);
			return;
		}
	}
	serve(l);
	pthread_mutex_unlock(&l->lock);
}

static void answer_opendir(struct mount_request *a, int error, const struct fs_reply *r, size_t n)
{
	struct dir_listing *l = error ? NULL : calloc(1, sizeof *l);

	(void)r, (void)n;
	if (!l || !add_page(l, LISTING_DOTS + 1, slice_of(NULL, 0))) {
		free(l);
		ask_fail(a, error ? error : ENOMEM);
		return;
	}
	pthread_mutex_init(&l->lock, NULL);
	l->mount = a->mount;
	l->ino = a->ino;
	l->refs = 1;
	l->asking = SIZE_MAX;
	if (fuse_reply_open(a->req, &(struct fuse_file_info){.fh = (uintptr_t)l}))
		unref(l);
}

/* Checks that the directory still exists: one that another host has replaced would look empty. The
 * open is the last point at which ESTALE makes the kernel resolve the path again. */
static void op_opendir(fuse_req_t req, fuse_ino_t ino, struct fuse_file_info *fi)
{
	struct mount_request *a = ask_new(req, answer_opendir);

	(void)fi;
	if (!a)
		return;
	a->ino = ino;
	ask_start(a, &(struct fs_op){.verb = FS_STAT, .ino = ino}, 1);
	ask_put(a);
}

static void op_releasedir(fuse_req_t req, fuse_ino_t ino, struct fuse_file_info *fi)
{
	(void)ino;
	unref((struct dir_listing *)(uintptr_t)fi->fh);
	fuse_reply_err(req, 0);
}

/* Changes of directories are on disks before they are answered. */
static void op_fsyncdir(fuse_req_t req, fuse_ino_t ino, int datasync, struct fuse_file_info *fi)
{
	(void)datasync;
	(void)fi;
	save_names(fuse_req_userdata(req), ino, NULL);
	fuse_reply_err(req, 0);
}

void listing_operations(struct fuse_lowlevel_ops *ops)
{
	ops->opendir = op_opendir;
	ops->readdir = op_readdir;
	ops->releasedir = op_releasedir;
	ops->fsyncdir = op_fsyncdir;
}
