#include "console/fs/fstree/place.h"
#include "console/fs/fstree/put_state.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define NAMES_AT_ONCE 512

/* --- paths for messages --- */

static size_t path_add(struct put *p, const char *name)
{
	size_t before = p->path.len;

	if (before > 0 && p->path.data[before - 1] != '/')
		buf_append(&p->path, "/", 1);
	buf_append(&p->path, name, strlen(name));
	return before;
}

/* --- one directory --- */

/* A batch of names from a source directory, and the destination's entries with these names. */
struct put_names {
	struct buf text; /* each ended by a NUL */
	unsigned n;
	struct fs_attr there[NAMES_AT_ONCE]; /* ino 0: not in the destination */
};

/* false: the directory has no more. */
static bool read_names(DIR *dir, struct put_names *names)
{
	struct dirent *entry = NULL;

	buf_clear(&names->text);
	names->n = 0;
	while (names->n < NAMES_AT_ONCE && (entry = readdir(dir))) {
		if (strcmp(entry->d_name, ".") == 0 || strcmp(entry->d_name, "..") == 0)
			continue;
		buf_append(&names->text, entry->d_name, strlen(entry->d_name) + 1);
		names->n++;
	}
	return entry != NULL;
}

static void look_there(struct put *p, struct put_names *names, uint64_t directory)
{
	struct fs_op *ops = calloc(names->n + 1, sizeof *ops);
	struct fs_reply *replies = calloc(names->n + 1, sizeof *replies);
	const char *name = (const char *)names->text.data;
	struct err why = {0};
	struct buf body;

	buf_init(&body, 8u << 20);
	for (unsigned i = 0; ops && i < names->n; i++, name += strlen(name) + 1)
		ops[i] = (struct fs_op){.verb = FS_FIND, .ino = directory, .name = slice_str(name)};
	int rc = ops && replies ? 0 : err_set(&why, ERR_NOMEM, "no memory to put files");
	if (rc == 0 && names->n > 0)
		rc = volume_ask(p->run.t->volume, ops, names->n, 0, &body, replies, &why);
	if (rc)
		fstree_fail(&p->run, &why);
	memset(names->there, 0, sizeof names->there);
	for (unsigned i = 0; rc == 0 && i < names->n; i++) {
		if (!replies[i].error)
			names->there[i] = replies[i].attr;
	}
	buf_done(&body);
	free(ops);
	free(replies);
}

static void put_any(struct put *p, int dir, const char *name, const struct put_place *at);

static void put_names(struct put *p, int dir, struct put_names *names, uint64_t directory,
		      bool fresh)
{
	const char *name = (const char *)names->text.data;

	if (!fresh)
		look_there(p, names, directory);
	for (unsigned i = 0; i < names->n && fstree_ok(&p->run); i++, name += strlen(name) + 1) {
		struct put_place at = {.directory = directory, .name = name, .fresh = fresh};
		size_t before = path_add(p, name);
		if (!fresh) {
			at.exists = names->there[i].mode & S_IFMT;
			at.ino = names->there[i].ino;
		}
		put_any(p, dir, name, &at);
		buf_cut(&p->path, before);
	}
}

/* Puts what is in an open directory. */
static void put_inside(struct put *p, int fd, uint64_t directory, bool fresh)
{
	int own = dup(fd);
	DIR *dir = own < 0 ? NULL : fdopendir(own);
	struct put_names *names = malloc(sizeof *names);
	bool more = dir && names;

	if (!more)
		fstree_problem(&p->run, buf_str(&p->path), "cannot be listed: %s",
			       strerror(names ? errno : ENOMEM));
	if (names)
		buf_init(&names->text, NAMES_AT_ONCE * (FS_NAME_MAX + 1));
	while (more && fstree_ok(&p->run)) {
		more = read_names(dir, names);
		put_names(p, fd, names, directory, fresh);
	}
	if (names)
		buf_done(&names->text);
	free(names);
	if (dir)
		closedir(dir);
	else if (own >= 0)
		close(own);
}

static void put_dir(struct put *p, int dir, const char *name, const struct put_place *at)
{
	int fd = openat(dir, name, O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);
	struct stat st;
	uint64_t ino;

	if (fd < 0 || fstat(fd, &st) != 0) {
		fstree_problem(&p->run, buf_str(&p->path), "%s", strerror(errno));
	} else if ((ino = put_directory(p, &st, at))) {
		put_inside(p, fd, ino, !at->exists);
		put_directory_end(p, fd, &st, ino);
	}
	if (fd >= 0)
		close(fd);
}

static void put_any(struct put *p, int dir, const char *name, const struct put_place *at)
{
	const char *path = buf_str(&p->path);
	struct stat st;

	if (fstatat(dir, name, &st, AT_SYMLINK_NOFOLLOW) != 0) {
		fstree_problem(&p->run, path, "%s",
			       errno == ENOENT ? "removed before it could be read"
					       : strerror(errno));
		return;
	}
	put_check_mtime(p, &st);
	if (S_ISREG(st.st_mode))
		put_file(p, dir, name, &st, at);
	else if (!S_ISDIR(st.st_mode))
		put_other(p, dir, name, &st, at);
	else if (p->run.t->flags & FSTREE_RECURSIVE)
		put_dir(p, dir, name, at);
	else
		fstree_problem(&p->run, path, "is a directory; use -r to put it recursively");
}

/* --- how much there is --- */

static void count_any(struct put *p, int dir, const char *name)
{
	struct dirent *entry;
	struct stat st;

	if (!fstree_ok(&p->run) || fstatat(dir, name, &st, AT_SYMLINK_NOFOLLOW) != 0)
		return;
	if (!S_ISDIR(st.st_mode)) {
		p->run.count.all_files++;
		p->run.count.all_bytes += S_ISREG(st.st_mode) ? (uint64_t)st.st_size : 0;
		return;
	}
	int fd = openat(dir, name, O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);
	DIR *list = fd < 0 ? NULL : fdopendir(fd);
	fstree_receive(&p->run, false);
	while (list && (entry = readdir(list))) {
		if (strcmp(entry->d_name, ".") != 0 && strcmp(entry->d_name, "..") != 0)
			count_any(p, fd, entry->d_name);
	}
	if (list)
		closedir(list);
	else if (fd >= 0)
		close(fd);
}

/* --- the sources --- */

static bool is_contents(struct slice last)
{
	return last.n == 0 || slice_eq(last, slice_str(".")) || slice_eq(last, slice_str(".."));
}

/* Into a directory that exists. */
static void put_into(struct put *p, const char *from, uint64_t directory)
{
	struct slice last = fstree_last_name(from);
	struct put_names *names;
	struct stat st;

	if (!is_contents(last)) {
		names = malloc(sizeof *names);
		if (!names)
			return;
		buf_init(&names->text, FS_NAME_MAX + 1);
		buf_append(&names->text, last.p, last.n);
		buf_append(&names->text, "", 1);
		names->n = 1;
		look_there(p, names, directory);
		struct put_place at = {.directory = directory,
				       .name = (const char *)names->text.data,
				       .exists = names->there[0].mode & S_IFMT,
				       .ino = names->there[0].ino};
		if (buf_ok(&names->text) && fstree_ok(&p->run))
			put_any(p, AT_FDCWD, from, &at);
		buf_done(&names->text);
		free(names);
		return;
	}
	int fd = open(from, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	if (fd < 0 || fstat(fd, &st) != 0) {
		fstree_problem(&p->run, from, "%s", strerror(errno));
	} else if (!(p->run.t->flags & FSTREE_RECURSIVE)) {
		fstree_problem(&p->run, from, "is a directory; use -r to put it recursively");
	} else {
		put_inside(p, fd, directory, false);
		put_directory_end(p, fd, &st, directory);
	}
	if (fd >= 0)
		close(fd);
}

static void put_source(struct put *p, const char *from, const struct fstree_place *to)
{
	char *real = NULL;
	struct stat st;

	buf_clear(&p->path);
	buf_append(&p->path, from, strlen(from));
	if (lstat(from, &st) != 0) {
		fstree_problem(&p->run, from, "%s", strerror(errno));
		return;
	}
	/* As with cp, a symbolic link is copied as a link with -r, and followed without it. */
	if (!(p->run.t->flags & FSTREE_RECURSIVE) && S_ISLNK(st.st_mode))
		real = realpath(from, NULL);
	if (to->error == 0 && S_ISDIR(to->attr.mode)) {
		put_into(p, from, to->attr.ino);
	} else {
		struct put_place at = {.directory = to->directory,
				       .name = to->name,
				       .exists = to->error ? 0 : to->attr.mode & S_IFMT,
				       .ino = to->attr.ino};
		put_any(p, AT_FDCWD, real ? real : from, &at);
	}
	free(real);
}

/* Checks that `to` is a valid destination for n sources: several need a directory. */
static int check_place(const struct fstree_place *place, size_t n, const char *to, struct err *e)
{
	bool is_dir = place->error == 0 && S_ISDIR(place->attr.mode);

	if (place->error && place->error != ENOENT)
		return err_set(e, ERR_NOT_FOUND, "%s: %s", to, strerror(place->error));
	if (is_dir)
		return 0;
	if (n > 1 || (place->error == 0 && to[strlen(to) - 1] == '/'))
		return err_set(e, ERR_NOT_FOUND, "%s: %s", to,
			       place->error ? "no such directory" : "is not a directory");
	if (!place->directory || !place->name[0])
		return err_set(e, ERR_NOT_FOUND, "%s: the parent directory does not exist", to);
	return 0;
}

int fstree_put(const struct fstree *t, const char *const *from, size_t n, const char *to,
	       struct fstree_count *ret_count, struct err *e)
{
	struct put p = {.root = geteuid() == 0};
	struct fstree_place place;
	int rc = fstree_begin(&p.run, t, e);

	fstree_batch_init(&p.batch, &p.run);
	buf_init(&p.path, 1u << 20);
	buf_init(&p.dirs, PUT_DIRECTORIES_BYTES_MAX);
	if (rc == 0)
		rc = volume_session(t->volume, &p.run.session, &p.run.failed);
	if (rc == 0)
		rc = fstree_find(&p.run, to, true, &place, &p.run.failed);
	if (rc == 0)
		rc = check_place(&place, n, to, &p.run.failed);
	for (size_t i = 0; rc == 0 && t->flags & FSTREE_COUNT && i < n; i++)
		count_any(&p, AT_FDCWD, from[i]);
	for (size_t i = 0; rc == 0 && fstree_ok(&p.run) && i < n; i++)
		put_source(&p, from[i], &place);
	if (rc == 0) {
		put_content_flush(&p);
		put_links_finish(&p);
		put_directories_finish(&p);
		fstree_batch_flush(&p.batch);
	}
	int code = fstree_end(&p.run, ret_count, e);
	fstree_batch_done(&p.batch);
	put_content_free(&p);
	put_links_free(&p);
	buf_done(&p.path);
	buf_done(&p.dirs);
	return rc ? rc : code;
}
