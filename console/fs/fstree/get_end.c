/* The last steps of fstree_get: creates hard links, and sets the attributes of directories, whose
 * times change with each new entry. Directories are reopened, so that they need not all stay
 * open. */
#include "console/fs/fstree/get_state.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define BUCKETS 4096

/* A file with several names: where the first one is. */
struct linked {
	struct linked *next;
	uint64_t ino;
	char *directory, *name;
};

/* Another name. */
struct get_link {
	struct get_link *next;
	const struct linked *file;
	char *directory, *name, *path;
};

struct get_links {
	struct linked *files[BUCKETS];
	struct get_link *names, **end;
};

/* Opens a directory below the destination without following links. */
static int open_below(const struct get *g, const char *path)
{
	int fd = dup(g->base);
	char name[FS_NAME_MAX + 1];

	while (fd >= 0 && *path) {
		size_t n = strcspn(path, "/");
		snprintf(name, sizeof name, "%.*s", (int)n, path);
		int next = openat(fd, name, O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);
		int error = errno;
		close(fd);
		errno = error;
		fd = next;
		path += n + (path[n] == '/');
	}
	return fd;
}

static void fail(struct get *g)
{
	fstree_no_memory(&g->run, "no memory for what comes last");
}

/* --- hard links --- */

static void add_file(struct get *g, struct linked **at, const struct get_directory *directory,
		     const char *name, uint64_t ino)
{
	struct linked *file = calloc(1, sizeof *file);

	if (file) {
		*file = (struct linked){*at, ino, strdup(directory->path), strdup(name)};
		*at = file;
	}
	if (!file || !file->directory || !file->name)
		fail(g);
}

static void add_name(struct get *g, const struct linked *file,
		     const struct get_directory *directory, const char *name)
{
	struct get_link *more = calloc(1, sizeof *more);

	if (more) {
		*more = (struct get_link){NULL, file, strdup(directory->path), strdup(name),
					  strdup(buf_str(&g->path))};
		*g->links->end = more;
		g->links->end = &more->next;
	}
	if (!more || !more->directory || !more->name || !more->path)
		fail(g);
}

bool get_link_known(struct get *g, const struct get_directory *directory, const char *name,
		    const struct fs_attr *attr)
{
	if (attr->nlink < 2)
		return false;
	if (!g->links && (g->links = calloc(1, sizeof *g->links)))
		g->links->end = &g->links->names;
	if (!g->links) {
		fail(g);
		return true;
	}
	struct linked **bucket = &g->links->files[attr->ino % BUCKETS], *file = *bucket;
	while (file && file->ino != attr->ino)
		file = file->next;
	if (file)
		add_name(g, file, directory, name);
	else
		add_file(g, bucket, directory, name, attr->ino);
	return file != NULL;
}

static int link_one(struct get *g, const struct get_link *name)
{
	char temp[FSTREE_TEMP_MAX];
	int from = open_below(g, name->file->directory), to = open_below(g, name->directory);
	int error = from < 0 || to < 0 ? errno : 0;

	fstree_temp_name(&g->run, temp);
	if (!error && linkat(from, name->file->name, to, temp, 0) != 0)
		error = errno;
	if (!error) {
		error = renameat(to, temp, to, name->name) ? errno : 0;
		/* If both names are links to the same file, renameat() leaves `temp` in place. */
		unlinkat(to, temp, 0);
	}
	if (from >= 0)
		close(from);
	if (to >= 0)
		close(to);
	return error;
}

void get_links_finish(struct get *g)
{
	for (const struct get_link *name = g->links ? g->links->names : NULL;
	     name && fstree_ok(&g->run); name = name->next) {
		int error = link_one(g, name);
		if (error)
			fstree_problem(&g->run, name->path, "cannot be linked locally to %s: %s",
				       name->file->name, strerror(error));
		else
			g->run.count.files++;
		fstree_receive(&g->run, false);
	}
}

void get_links_free(struct get *g)
{
	struct get_links *l = g->links;

	for (unsigned i = 0; l && i < BUCKETS; i++) {
		while (l->files[i]) {
			struct linked *file = l->files[i];
			l->files[i] = file->next;
			free(file->directory);
			free(file->name);
			free(file);
		}
	}
	while (l && l->names) {
		struct get_link *name = l->names;
		l->names = name->next;
		free(name->directory);
		free(name->name);
		free(name->path);
		free(name);
	}
	free(l);
}

/* --- directories --- */

/* An element of get.dirs, followed by the directory's path. */
struct get_dir_attrs {
	uint32_t mode, uid, gid;
	uint32_t path_bytes; /* with its NUL */
	int64_t atime_ns, mtime_ns;
};

void get_directory_end(struct get *g, const struct get_directory *directory,
		       const struct fs_attr *attr)
{
	struct get_dir_attrs end = {
		.mode = attr->mode,
		.uid = attr->uid,
		.gid = attr->gid,
		.path_bytes = (uint32_t)strlen(directory->path) + 1,
		.atime_ns = attr->atime_ns,
		.mtime_ns = attr->mtime_ns,
	};

	buf_append(&g->dirs, &end, sizeof end);
	buf_append(&g->dirs, directory->path, end.path_bytes);
	if (!buf_ok(&g->dirs))
		fail(g);
}

static int settle(const struct get *g, const struct get_dir_attrs *end, const char *path)
{
	struct timespec times[2] = {get_time(end->atime_ns), get_time(end->mtime_ns)};
	int fd = open_below(g, path);
	int error = fd < 0 ? errno : 0;

	if (!error && g->root && fchown(fd, end->uid, end->gid) != 0)
		error = errno;
	if (!error && (fchmod(fd, end->mode & 07777) != 0 || futimens(fd, times) != 0))
		error = errno;
	if (fd >= 0)
		close(fd);
	return error;
}

/* Sets the directories' modes and times. Subdirectories come before their parent in g->dirs, which
 * matters because the parent's final mode may deny access to them. */
void get_directories_finish(struct get *g)
{
	struct get_dir_attrs end;

	for (size_t at = 0; at < g->dirs.len && fstree_ok(&g->run); at += end.path_bytes) {
		memcpy(&end, g->dirs.data + at, sizeof end);
		at += sizeof end;
		const char *path = (const char *)g->dirs.data + at;
		int error = settle(g, &end, path);
		if (error)
			fstree_problem(&g->run, path[0] ? path : ".",
				       "its mode or times cannot be set locally: %s",
				       strerror(error));
	}
}
