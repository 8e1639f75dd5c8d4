#include "console/testing/load/drivers/files/files.h"

#include "common/file.h"
#include "console/testing/load/drivers/files/files_part.h"
#include "console/testing/load/drivers/files/files_reader.h"

#include <ctype.h>
#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#define BUF_BYTES_MAX ((size_t)1 << 30) /* of rows on their way to a file */

struct files_source {
	struct source source;
	const struct files_format *format;
	char path[SOURCE_ADDRESS_MAX];
	int directory; /* -1: it does not exist yet */
	uint32_t worker;
	struct buf buf;
	struct files_part *parts;
};

/* --- the directory --- */

static int open_dir(struct files_source *f, struct err *e)
{
	if (f->directory >= 0)
		return 0;
	f->directory = open(f->path, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	if (f->directory >= 0)
		return 0;
	if (errno == ENOENT)
		return err_set(e, ERR_NOT_FOUND, "directory %s does not exist", f->path);
	if (errno == ENOTDIR)
		return err_set(e, ERR_INVALID, "%s is not a directory; name one for the %s files",
			       f->path, f->format->text);
	return err_sys(e, ERR_IO, errno, "cannot open directory %s", f->path);
}

static int make_directory(struct files_source *f, struct err *e)
{
	int sys = file_make_directory(f->path, 0777);

	return sys ? err_sys(e, ERR_IO, sys, "cannot create directory %s", f->path) : 0;
}

int files_open(struct source **ret_source, const struct source_kind *kind,
	       const struct files_format *format, const struct connect_options *o, struct err *e)
{
	const char *path = o->address;

	if (strncmp(path, "file://", 7) == 0)
		path += 7;
	if (!path[0] || strstr(path, "://"))
		return err_set(e, ERR_INVALID,
			       "'%s' is not a directory; %s files need one, such as %s", o->address,
			       format->text, kind->address);
	struct files_source *f = calloc(1, sizeof(*f));
	if (!f)
		return err_set(e, ERR_NOMEM, "out of memory for a source");
	*f = (struct files_source){
		.source.kind = kind, .format = format, .directory = -1, .worker = o->worker};
	buf_init(&f->buf, BUF_BYTES_MAX);
	snprintf(f->path, sizeof(f->path), "%s", path);
	int rc = open_dir(f, e);
	if (rc < 0 && rc != ERR_NOT_FOUND) {
		files_close(&f->source);
		return rc;
	}
	*ret_source = &f->source;
	return 0;
}

void files_close(struct source *s)
{
	struct files_source *f = (struct files_source *)s;

	while (f->parts) {
		struct files_part *p = f->parts;
		f->parts = p->next;
		files_part_close(p);
	}
	if (f->directory >= 0)
		close(f->directory);
	buf_done(&f->buf);
	free(f);
}

void files_version(struct source *s, char *ret_text, size_t size)
{
	snprintf(ret_text, size, "%s files", ((struct files_source *)s)->format->text);
}

/* --- the files of a table --- */

/* Whether a text ends with what a worker's part has behind the table's name: "-12". Returns the
 * length without it. */
static size_t cut_worker(const char *name, size_t n)
{
	size_t digits = n;

	while (digits && isdigit((unsigned char)name[digits - 1]))
		digits--;
	bool is_part = digits < n && name[digits] != '0' && digits > 1 && name[digits - 1] == '-';
	return is_part ? digits - 1 : n;
}

int files_check(const struct data_table *t, uint32_t batch, struct err *e)
{
	(void)batch;
	if (t->name[0] == '.' || strchr(t->name, '/'))
		return err_set(e, ERR_INVALID,
			       "table '%s' cannot be a file: its name %s; rename the table",
			       t->name, t->name[0] == '.' ? "begins with a dot" : "has a slash");
	size_t n = cut_worker(t->name, strlen(t->name));
	if (t->name[n])
		return err_set(e, ERR_INVALID,
			       "table '%s' cannot be a file: it would look like a part of table "
			       "'%.*s'; rename the table",
			       t->name, (int)n, t->name);
	return 0;
}

static bool belongs(const struct files_source *f, const struct data_table *t, const char *name)
{
	size_t n = strlen(name), extension = strlen(f->format->extension);

	if (n <= extension || strcmp(name + n - extension, f->format->extension) != 0)
		return false;
	n = cut_worker(name, n - extension);
	return strlen(t->name) == n && memcmp(t->name, name, n) == 0;
}

/* Calls `each` for every file of a table until it returns not 0. */
static int each_file(struct files_source *f, const struct data_table *t,
		     int (*each)(struct files_source *f, const char *name, void *ctx,
				 struct err *e),
		     void *ctx, struct err *e)
{
	int rc = open_dir(f, e);

	if (rc < 0)
		return rc;
	int fd = openat(f->directory, ".", O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	DIR *d = fd < 0 ? NULL : fdopendir(fd);
	if (!d) {
		rc = err_sys(e, ERR_IO, errno, "cannot read directory %s", f->path);
		if (fd >= 0)
			close(fd);
		return rc;
	}
	for (struct dirent *entry; rc == 0 && (entry = readdir(d));) {
		if (belongs(f, t, entry->d_name))
			rc = each(f, entry->d_name, ctx, e);
	}
	closedir(d);
	return rc;
}

struct file_reading {
	const struct data_table *table;
	struct source_found found;
	int (*each)(void *ctx, const struct cell *cells); /* NULL: rows are only counted */
	void *ctx;
};

static int read_file(struct files_source *f, const char *name, void *ctx, struct err *e)
{
	struct file_reading *g = ctx;
	struct files_reader r;
	struct slice line;
	int fd = openat(f->directory, name, O_RDONLY | O_CLOEXEC);

	if (fd < 0)
		return err_sys(e, ERR_IO, errno, "cannot read %s", name);
	g->found.exists = true;
	posix_fadvise(fd, 0, 0, POSIX_FADV_SEQUENTIAL);
	int rc = files_reader_open(&r, f->format, g->table, fd, name, e);
	while (rc == 0 && (rc = files_reader_next(&r, &line, e)) > 0) {
		rc = 0;
		g->found.rows++;
		if (!g->each)
			continue;
		rc = files_reader_parse(&r, line, e);
		if (rc == 0)
			rc = g->each(g->ctx, r.row.cells);
	}
	files_reader_done(&r);
	close(fd);
	return rc;
}

int files_look(struct source *s, const struct data_table *t, struct source_found *ret_found,
	       struct err *e)
{
	struct file_reading g = {.table = t};
	int rc = each_file((struct files_source *)s, t, read_file, &g, e);

	if (rc < 0 && rc != ERR_NOT_FOUND)
		return rc;
	*ret_found = g.found;
	return 0;
}

int files_scan(struct source *s, const struct data_table *t,
	       int (*each)(void *ctx, const struct cell *cells), void *ctx, struct err *e)
{
	struct file_reading g = {.table = t, .each = each, .ctx = ctx};
	int rc = each_file((struct files_source *)s, t, read_file, &g, e);

	if (rc == 0 && !g.found.exists) {
		char name[FILES_NAME_MAX];
		files_name(name, ((struct files_source *)s)->format, t, 0);
		return err_set(e, ERR_NOT_FOUND, "there is no %s in %s", name,
			       ((struct files_source *)s)->path);
	}
	return rc;
}

int files_create(struct source *s, const struct data_table *t, struct err *e)
{
	struct files_source *f = (struct files_source *)s;
	int rc = files_check(t, 0, e);

	if (rc == 0)
		rc = make_directory(f, e);
	return rc == 0 ? open_dir(f, e) : rc;
}

static int drop_file(struct files_source *f, const char *name, void *ctx, struct err *e)
{
	(void)ctx;
	if (unlinkat(f->directory, name, 0) < 0 && errno != ENOENT)
		return err_sys(e, ERR_IO, errno, "cannot remove %s", name);
	return 0;
}

static void close_part(struct files_source *f, const struct data_table *t)
{
	for (struct files_part **at = &f->parts; *at; at = &(*at)->next) {
		struct files_part *p = *at;
		if (p->table != t)
			continue;
		*at = p->next;
		files_part_close(p);
		return;
	}
}

int files_drop(struct source *s, const struct data_table *t, struct err *e)
{
	struct files_source *f = (struct files_source *)s;

	close_part(f, t);
	int rc = each_file(f, t, drop_file, NULL, e);
	return rc == ERR_NOT_FOUND ? 0 : rc;
}

/* --- writing --- */

static struct files_part *find_part(struct files_source *f, const struct data_table *t)
{
	struct files_part *p = f->parts;

	while (p && p->table != t)
		p = p->next;
	return p;
}

int files_write(struct source *s, const struct source_batch *b, uint64_t *bytes, struct err *e)
{
	struct files_source *f = (struct files_source *)s;
	struct files_part *p = find_part(f, rows_table(b->rows));
	int rc = 0;

	if (!p) {
		rc = open_dir(f, e);
		if (rc == 0)
			rc = files_part_open(&p, f->format, f->directory, f->worker, b, &f->buf, e);
		if (rc < 0)
			return rc;
		p->next = f->parts;
		f->parts = p;
	}
	return files_part_write(p, b, bytes, e);
}

int files_finish(struct source *s, const struct data_table *t, struct err *e)
{
	struct files_source *f = (struct files_source *)s;
	struct files_part *p = find_part(f, t);
	int rc = p ? files_part_finish(p, e) : 0;

	if (rc == 0)
		close_part(f, t);
	return rc;
}
