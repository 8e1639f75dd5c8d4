#include "console/fs/fstree/get_state.h"
#include "console/fs/fstree/list.h"
#include "console/fs/fstree/place.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

/* --- directories here --- */

struct get_directory *get_directory_new(struct get *g, int take_fd, const char *above,
					const char *name)
{
	struct get_directory *directory = calloc(1, sizeof *directory);
	size_t n = strlen(above) + strlen(name) + 2;

	if (!directory || !(directory->path = malloc(n))) {
		free(directory);
		close(take_fd);
		fstree_no_memory(&g->run, "no memory for a directory");
		return NULL;
	}
	snprintf(directory->path, n, "%s%s%s", above, above[0] ? "/" : "", name);
	directory->get = g;
	directory->refs = 1;
	directory->fd = take_fd;
	g->dirs_n++;
	return directory;
}

struct get_directory *get_directory_ref(struct get_directory *directory)
{
	directory->refs++;
	return directory;
}

void get_directory_unref(struct get_directory *directory)
{
	if (!directory || --directory->refs > 0)
		return;
	directory->get->dirs_n--;
	close(directory->fd);
	free(directory->path);
	free(directory);
}

/* Makes the directory if there is none. Returns its descriptor, or -1 with errno. */
static int make_directory(const struct get_directory *in, const char *name)
{
	struct stat st;

	if (mkdirat(in->fd, name, 0700) != 0 && errno != EEXIST)
		return -1;
	int fd = openat(in->fd, name, O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);
	/* An existing directory may deny its owner access. The final mode is set at the end. */
	if (fd >= 0 && fstat(fd, &st) == 0 && (st.st_mode & 0700) != 0700)
		fchmod(fd, st.st_mode | 0700);
	return fd;
}

/* --- the tree --- */

static void get_any(struct get *g, struct get_directory *in, const char *name,
		    const struct fs_attr *attr);

static void get_inside(struct get *g, struct get_directory *directory, const struct fs_attr *attr)
{
	char name[FS_NAME_MAX + 1];
	struct fstree_list l;
	struct fs_entry entry;

	g->depth++;
	fstree_list_init(&l, &g->run, attr->ino);
	while (fstree_list_next(&l, buf_str(&g->path), &entry)) {
		size_t before = g->path.len;
		if (before > 0 && g->path.data[before - 1] != '/')
			buf_append(&g->path, "/", 1);
		buf_append(&g->path, entry.name.p, entry.name.n);
		snprintf(name, sizeof name, "%.*s", (int)entry.name.n, (const char *)entry.name.p);
		get_any(g, directory, name, &entry.attr);
		buf_cut(&g->path, before);
	}
	fstree_list_done(&l);
	g->depth--;
}

static void get_dir(struct get *g, const struct get_directory *in, const char *name,
		    const struct fs_attr *attr)
{
	while (g->dirs_n > g->depth + GET_DIRECTORIES_MAX && fstree_ok(&g->run))
		get_requests_wait(g);
	int fd = make_directory(in, name);
	if (fd < 0) {
		fstree_problem(&g->run, buf_str(&g->path), "cannot be created locally: %s",
			       errno == ENOTDIR || errno == ELOOP
				       ? "already exists and is not a directory"
				       : strerror(errno));
		return;
	}
	struct get_directory *directory = get_directory_new(g, fd, in->path, name);
	if (!directory)
		return;
	g->run.count.dirs++;
	get_directory_attributes(g, fd, attr->ino);
	get_inside(g, directory, attr);
	get_directory_end(g, directory, attr);
	get_directory_unref(directory);
}

static void get_any(struct get *g, struct get_directory *in, const char *name,
		    const struct fs_attr *attr)
{
	if (!S_ISDIR(attr->mode))
		get_entry(g, in, name, attr);
	else if (g->run.t->flags & FSTREE_RECURSIVE)
		get_dir(g, in, name, attr);
	else
		fstree_problem(&g->run, buf_str(&g->path),
			       "is a directory; use -r to get it recursively");
}

/* --- the destination --- */

/* Opens the directory that the sources go into, or that has the only source's new name. */
static int open_place(struct get *g, const char *to, size_t n, char *ret_name, struct err *e)
{
	struct slice last = fstree_last_name(to);
	char above[FS_PATH_MAX + 1] = ".";

	ret_name[0] = 0;
	g->base = open(to, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	if (g->base >= 0)
		return 0;
	if (errno != ENOENT && errno != ENOTDIR)
		return err_sys(e, ERR_IO, errno, "%s", to);
	if (n > 1 || (errno == ENOTDIR && to[strlen(to) - 1] == '/') || last.n > FS_NAME_MAX ||
	    strlen(to) > FS_PATH_MAX)
		return err_set(e, ERR_NOT_FOUND, "%s: no such directory", to);
	size_t length = (size_t)((const char *)last.p - to);
	if (length > 0)
		snprintf(above, sizeof above, "%.*s", (int)length, to);
	snprintf(ret_name, FS_NAME_MAX + 1, "%.*s", (int)last.n, (const char *)last.p);
	g->base = open(above, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	if (g->base < 0)
		return err_sys(e, ERR_NOT_FOUND, errno, "%s: cannot open the parent directory", to);
	return 0;
}

static void get_source(struct get *g, struct get_directory *base, const char *from,
		       const char *name)
{
	bool recursive = g->run.t->flags & FSTREE_RECURSIVE;
	struct fstree_place place;
	struct err why = {0};

	buf_clear(&g->path);
	buf_append(&g->path, from, strlen(from));
	if (fstree_find(&g->run, from, !recursive, &place, &why)) {
		fstree_fail(&g->run, &why);
	} else if (place.error) {
		fstree_problem(&g->run, from, "%s", strerror(place.error));
	} else if (name[0] || place.name[0]) {
		get_any(g, base, name[0] ? name : place.name, &place.attr);
	} else if (!recursive) {
		fstree_problem(&g->run, from, "is a directory; use -r to get it recursively");
	} else {
		get_directory_attributes(g, base->fd, place.attr.ino);
		get_inside(g, base, &place.attr);
		get_directory_end(g, base, &place.attr);
	}
}

static int count_sources(struct get *g, const char *const *from, size_t n, struct err *e)
{
	struct fstree quiet = *g->run.t;
	int rc = 0;

	quiet.problem = NULL;
	for (size_t i = 0; rc == 0 && i < n; i++) {
		struct fstree_usage usage;
		rc = fstree_measure(&quiet, from[i], NULL, &usage, e);
		if (rc == ERR_NOT_FOUND) /* get_source() reports it */
			rc = 0;
		else if (rc == 0) {
			g->run.count.all_files += usage.files;
			g->run.count.all_bytes += usage.bytes;
		}
	}
	return rc;
}

/* A disk reports a failed write only when it is synced. One call for the whole file system is much
 * faster than one for each file, and reports every failure since g->base was opened. */
static void sync_all(struct get *g, const char *to)
{
	struct err why = {0};

	if (!fstree_ok(&g->run) || syncfs(g->base) == 0 || errno == ENOSYS)
		return;
	err_sys(&why, ERR_IO, errno, "%s: cannot sync the files to disk", to);
	fstree_fail(&g->run, &why);
}

int fstree_get(const struct fstree *t, const char *const *from, size_t n, const char *to,
	       struct fstree_count *ret_count, struct err *e)
{
	struct get g = {.root = geteuid() == 0, .base = -1};
	char name[FS_NAME_MAX + 1];
	int rc = fstree_begin(&g.run, t, e);

	buf_init(&g.path, 1u << 20);
	buf_init(&g.dirs, GET_ENDS_BYTES_MAX);
	if (rc == 0)
		rc = open_place(&g, to, n, name, &g.run.failed);
	if (rc == 0 && t->flags & FSTREE_COUNT)
		rc = count_sources(&g, from, n, &g.run.failed);
	int fd = rc == 0 ? dup(g.base) : -1;
	struct get_directory *base = fd < 0 ? NULL : get_directory_new(&g, fd, "", "");
	for (size_t i = 0; base && fstree_ok(&g.run) && i < n; i++)
		get_source(&g, base, from[i], name);
	if (base) {
		get_requests_flush(&g);
		get_files_flush(&g);
		get_links_finish(&g);
		get_directories_finish(&g);
		sync_all(&g, to);
	}
	int code = fstree_end(&g.run, ret_count, e);
	get_requests_free(&g);
	get_files_free(&g);
	get_links_free(&g);
	get_directory_unref(base);
	if (g.base >= 0)
		close(g.base);
	buf_done(&g.path);
	buf_done(&g.dirs);
	return rc ? rc : code;
}
