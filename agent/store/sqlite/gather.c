#include "agent/store/sqlite/gather.h"

#include <pthread.h>
#include <sqlite3.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* For larger blocks malloc() would call the system each time. */
#define GATHERED_BYTES (64u << 10)
#define BLOCK_BYTES 4096u
#define FRAME_HEAD_BYTES 24
#define NAME_BYTES 64
#define AROUND_MAX 4

/* A WAL file's method table with our functions in it. The file struct itself stays the VFS's own;
 * its pointer to the methods leads to this struct. */
struct gather {
	sqlite3_io_methods methods; /* must be first */
	const sqlite3_io_methods *real;
	/* End of the last written page: writes that continue there are collected; -1: none are. */
	sqlite3_int64 end;
	uint8_t *bytes; /* collected bytes before `end`, not written yet; NULL: none */
	size_t n;
	bool commits; /* the last frame header belongs to a commit's last page, which comes next */
};

/* A VFS that wraps another. SQLite uses it until the program ends, so it is never freed. */
struct around {
	sqlite3_vfs vfs;
	sqlite3_vfs *real;
	char name[NAME_BYTES];
};

static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER; /* guards the following */
static struct around all[AROUND_MAX];
static unsigned all_n;

/* Restores the wrapped VFS's methods while it works, because it may look for them in the file. */
static struct gather *step_aside(sqlite3_file *f)
{
	struct gather *g = (struct gather *)(uintptr_t)f->pMethods;

	f->pMethods = g->real;
	return g;
}

static int step_back(sqlite3_file *f, struct gather *g, int rc)
{
	f->pMethods = &g->methods;
	return rc;
}

/* The following functions are called between step_aside() and step_back(). */
static int write_gathered(sqlite3_file *f, struct gather *g)
{
	int rc = SQLITE_OK;

	if (g->n) {
		size_t padding = (size_t)-g->end % BLOCK_BYTES;
		memset(g->bytes + g->n, 0, padding);
		rc = g->real->xWrite(f, g->bytes, (int)(g->n + padding),
				     g->end - (sqlite3_int64)g->n);
	}
	if (rc)
		g->end = -1;
	free(g->bytes);
	g->bytes = NULL;
	g->n = 0;
	return rc;
}

/* Writes without collecting. A frame header written like this must be followed by its page in the
 * same way; or by no page, when SQLite corrects checksums. */
static int write_through(sqlite3_file *f, struct gather *g, const void *from, int n,
			 sqlite3_int64 at)
{
	int rc = write_gathered(f, g);

	if (!rc)
		rc = g->real->xWrite(f, from, n, at);
	g->end = rc || n == FRAME_HEAD_BYTES ? -1 : at + n;
	g->commits = false;
	return rc;
}

/* The frame header of a commit's last page contains the database's size. */
static bool ends_commit(const void *head)
{
	static const uint8_t none[4];

	return memcmp((const uint8_t *)head + 4, none, sizeof none) != 0;
}

static int gather(sqlite3_file *f, struct gather *g, const void *from, int n, sqlite3_int64 at)
{
	bool last = g->commits;
	int rc = SQLITE_OK;

	if (at != g->end || (size_t)n > GATHERED_BYTES)
		return write_through(f, g, from, n, at);
	if (g->n + (size_t)n > GATHERED_BYTES)
		rc = write_gathered(f, g);
	if (rc)
		return rc;
	if (!g->bytes && !(g->bytes = malloc(GATHERED_BYTES + BLOCK_BYTES)))
		return write_through(f, g, from, n, at);
	memcpy(g->bytes + g->n, from, (size_t)n);
	g->n += (size_t)n;
	g->end += n;
	g->commits = n == FRAME_HEAD_BYTES && ends_commit(from);
	return last ? write_gathered(f, g) : SQLITE_OK;
}

static int on_write(sqlite3_file *f, const void *from, int n, sqlite3_int64 at)
{
	struct gather *g = step_aside(f);

	return step_back(f, g, gather(f, g, from, n, at));
}

static int on_read(sqlite3_file *f, void *to, int n, sqlite3_int64 at)
{
	struct gather *g = step_aside(f);
	int rc = write_gathered(f, g);

	g->end = -1; /* SQLite may read in order to correct data in place */
	return step_back(f, g, rc ? rc : g->real->xRead(f, to, n, at));
}

static int on_truncate(sqlite3_file *f, sqlite3_int64 size)
{
	struct gather *g = step_aside(f);
	int rc = write_gathered(f, g);

	return step_back(f, g, rc ? rc : g->real->xTruncate(f, size));
}

static int on_sync(sqlite3_file *f, int flags)
{
	struct gather *g = step_aside(f);
	int rc = write_gathered(f, g);

	return step_back(f, g, rc ? rc : g->real->xSync(f, flags));
}

static int on_size(sqlite3_file *f, sqlite3_int64 *ret_size)
{
	struct gather *g = step_aside(f);
	int rc = write_gathered(f, g);

	return step_back(f, g, rc ? rc : g->real->xFileSize(f, ret_size));
}

/* Data that is still collected when the file is closed belongs to no commit. */
static int on_close(sqlite3_file *f)
{
	struct gather *g = step_aside(f);

	free(g->bytes);
	free(g);
	return f->pMethods->xClose(f);
}

static int on_open(sqlite3_vfs *v, const char *name, sqlite3_file *f, int flags, int *ret_flags)
{
	struct around *a = (struct around *)((char *)v - offsetof(struct around, vfs));
	int rc = a->real->xOpen(a->real, name, f, flags, ret_flags);

	if (rc != SQLITE_OK || !(flags & SQLITE_OPEN_WAL))
		return rc;
	struct gather *g = calloc(1, sizeof *g);
	if (!g)
		return rc;
	g->real = f->pMethods;
	g->methods = *f->pMethods;
	g->methods.xClose = on_close;
	g->methods.xRead = on_read;
	g->methods.xWrite = on_write;
	g->methods.xTruncate = on_truncate;
	g->methods.xSync = on_sync;
	g->methods.xFileSize = on_size;
	g->end = -1;
	f->pMethods = &g->methods;
	return rc;
}

const char *gather_vfs(const char *name)
{
	sqlite3_vfs *real = sqlite3_vfs_find(name);
	unsigned i = 0;

	if (!real)
		return name;
	pthread_mutex_lock(&lock);
	while (i < all_n && all[i].real != real)
		i++;
	if (i == all_n && all_n < AROUND_MAX) {
		struct around *a = &all[all_n++];
		a->real = real;
		snprintf(a->name, sizeof a->name, "%s, gathered", real->zName);
		a->vfs = *real;
		a->vfs.pNext = NULL;
		a->vfs.zName = a->name;
		a->vfs.xOpen = on_open;
		sqlite3_vfs_register(&a->vfs, 0);
	}
	pthread_mutex_unlock(&lock);
	return i < AROUND_MAX ? all[i].name : name;
}
