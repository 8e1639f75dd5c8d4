#include "agent/store/sqlite/overlay.h"

#include "agent/store/sqlite/spill.h"

#include <sqlite3.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define NAME_BYTES 64
/* fileformat2.html: two bytes for the journal mode. 1: rollback journal; 2: WAL, which would need
 * shared memory. */
#define VERSIONS_AT 18
/* SQLite keeps its cache while the change counter is the same, which a WAL does not maintain. */
#define COUNTER_AT 24
#define COUNTER_COPY_AT 92

struct overlay {
	sqlite3_vfs vfs; /* must be first */
	sqlite3_vfs *real;
	char name[NAME_BYTES];
	const struct frames *below;
	uint32_t renewals;
	uint32_t page_bytes;
	uint32_t pages, below_pages;
	uint8_t **own; /* written pages, numbered from 1; NULL: as in `below` */
	uint32_t cap;
	size_t bytes; /* of own pages */
	size_t bytes_max;
	uint8_t *scratch; /* buffer for one page */
};

struct overlay_file {
	sqlite3_file base; /* must be first */
	struct overlay *overlay;
};

static struct overlay *of(sqlite3_file *f)
{
	return ((struct overlay_file *)f)->overlay;
}

static int on_close(sqlite3_file *f)
{
	f->pMethods = NULL;
	return SQLITE_OK;
}

static int read_below(struct overlay *o, uint32_t page, uint8_t *to)
{
	struct err e;

	if (page > o->below_pages) {
		memset(to, 0, o->page_bytes);
		return SQLITE_OK;
	}
	int code = frames_read(o->below, page, to, &e);
	if (code)
		return code == ERR_NOMEM     ? SQLITE_IOERR_NOMEM
		       : code == ERR_CORRUPT ? SQLITE_IOERR_DATA
					     : SQLITE_IOERR_READ;
	if (page == 1) {
		memset(to + VERSIONS_AT, 1, 2);
		memcpy(to + COUNTER_AT, &o->renewals, sizeof o->renewals);
		memcpy(to + COUNTER_COPY_AT, &o->renewals, sizeof o->renewals);
	}
	return SQLITE_OK;
}

/* SQLite reads whole pages, and parts of the first one. */
static int on_read(sqlite3_file *f, void *to, int n, sqlite3_int64 at)
{
	struct overlay *o = of(f);
	uint32_t page = (uint32_t)(at / o->page_bytes) + 1;
	size_t from = (size_t)(at % o->page_bytes);
	const uint8_t *bytes;

	if (page > o->pages || from + (size_t)n > o->page_bytes) {
		memset(to, 0, (size_t)n);
		return SQLITE_IOERR_SHORT_READ;
	}
	bytes = page < o->cap ? o->own[page] : NULL;
	if (!bytes && (uint32_t)n == o->page_bytes)
		return read_below(o, page, to);
	if (!bytes) {
		int rc = read_below(o, page, o->scratch);
		if (rc != SQLITE_OK)
			return rc;
		bytes = o->scratch;
	}
	memcpy(to, bytes + from, (size_t)n);
	return SQLITE_OK;
}

/* Makes room for the page's pointer. */
static bool reach(struct overlay *o, uint32_t page)
{
	uint32_t cap = o->cap;

	if (page < cap)
		return true;
	while (cap <= page)
		cap += cap / 2 + 64;
	uint8_t **more = realloc(o->own, cap * sizeof *more);
	if (!more)
		return false;
	memset(more + o->cap, 0, (cap - o->cap) * sizeof *more);
	o->own = more;
	o->cap = cap;
	return true;
}

static int on_write(sqlite3_file *f, const void *from, int n, sqlite3_int64 at)
{
	struct overlay *o = of(f);
	uint32_t page = (uint32_t)(at / o->page_bytes) + 1;

	if ((uint32_t)n != o->page_bytes || at % o->page_bytes != 0)
		return SQLITE_IOERR_WRITE;
	if (!reach(o, page))
		return SQLITE_IOERR_NOMEM;
	if (!o->own[page]) {
		if (o->bytes + o->page_bytes > o->bytes_max)
			return SQLITE_FULL;
		o->own[page] = malloc(o->page_bytes);
		if (!o->own[page])
			return SQLITE_IOERR_NOMEM;
		o->bytes += o->page_bytes;
	}
	memcpy(o->own[page], from, o->page_bytes);
	if (page > o->pages)
		o->pages = page;
	return SQLITE_OK;
}

static int on_truncate(sqlite3_file *f, sqlite3_int64 size)
{
	struct overlay *o = of(f);
	uint32_t pages = (uint32_t)(size / o->page_bytes);

	for (uint32_t page = pages + 1; page < o->cap; page++) {
		o->bytes -= o->own[page] ? o->page_bytes : 0;
		free(o->own[page]);
		o->own[page] = NULL;
	}
	if (pages < o->pages)
		o->pages = pages;
	if (pages < o->below_pages)
		o->below_pages = pages;
	return SQLITE_OK;
}

static int on_size(sqlite3_file *f, sqlite3_int64 *ret_size)
{
	*ret_size = (sqlite3_int64)of(f)->pages * of(f)->page_bytes;
	return SQLITE_OK;
}

static int on_sector(sqlite3_file *f)
{
	return (int)of(f)->page_bytes;
}

static const sqlite3_io_methods methods = {
	.iVersion = 1, /* no shared memory, so no WAL */
	.xClose = on_close,
	.xRead = on_read,
	.xWrite = on_write,
	.xTruncate = on_truncate,
	.xSync = private_file_ignore,
	.xFileSize = on_size,
	.xLock = private_file_ignore,
	.xUnlock = private_file_ignore,
	.xCheckReservedLock = private_file_is_reserved,
	.xFileControl = private_file_control,
	.xSectorSize = on_sector,
	.xDeviceCharacteristics = private_file_property,
};

static int on_open(sqlite3_vfs *v, const char *name, sqlite3_file *f, int flags, int *ret_flags)
{
	struct overlay *o = (struct overlay *)v;
	struct overlay_file *file = (struct overlay_file *)f;

	if (!name)
		return o->real->xOpen(o->real, name, f, flags, ret_flags);
	f->pMethods = NULL;
	if (!(flags & SQLITE_OPEN_MAIN_DB))
		return SQLITE_CANTOPEN;
	file->overlay = o;
	file->base.pMethods = &methods;
	if (ret_flags)
		*ret_flags = flags;
	return SQLITE_OK;
}

/* There are no files beside the database. */
static int on_access(sqlite3_vfs *v, const char *name, int flags, int *ret_there)
{
	(void)v;
	(void)name;
	(void)flags;
	*ret_there = 0;
	return SQLITE_OK;
}

static int on_delete(sqlite3_vfs *v, const char *name, int sync_dir)
{
	(void)v;
	(void)name;
	(void)sync_dir;
	return SQLITE_OK;
}

static int on_full_name(sqlite3_vfs *v, const char *name, int size, char *ret_name)
{
	(void)v;
	return snprintf(ret_name, (size_t)size, "%s", name) < size ? SQLITE_OK : SQLITE_CANTOPEN;
}

static void make_vfs(struct overlay *o)
{
	static atomic_uint made;

	snprintf(o->name, sizeof o->name, "drover, overlay %u", atomic_fetch_add(&made, 1));
	o->vfs = *o->real;
	o->vfs.pNext = NULL;
	o->vfs.zName = o->name;
	if (o->vfs.szOsFile < (int)sizeof(struct overlay_file))
		o->vfs.szOsFile = (int)sizeof(struct overlay_file);
	o->vfs.xOpen = on_open;
	o->vfs.xAccess = on_access;
	o->vfs.xDelete = on_delete;
	o->vfs.xFullPathname = on_full_name;
}

int overlay_new(struct overlay **ret, const struct frames *below, const char *vfs, struct err *e)
{
	struct overlay *o = calloc(1, sizeof *o);

	if (!o)
		return err_set(e, ERR_NOMEM, "no memory for a private state");
	o->real = sqlite3_vfs_find(vfs);
	o->below = below;
	o->bytes_max = OVERLAY_BYTES_MAX;
	o->page_bytes = below->page_bytes;
	overlay_renew(o);
	o->scratch = malloc(o->page_bytes);
	if (o->real)
		make_vfs(o);
	if (!o->real || !o->scratch || sqlite3_vfs_register(&o->vfs, 0) != SQLITE_OK) {
		free(o->scratch);
		free(o);
		return err_set(e, ERR_NOMEM, "no memory for a private state");
	}
	*ret = o;
	return 0;
}

void overlay_free(struct overlay *o)
{
	if (!o)
		return;
	sqlite3_vfs_unregister(&o->vfs);
	for (uint32_t page = 1; page < o->cap; page++)
		free(o->own[page]);
	free(o->own);
	free(o->scratch);
	free(o);
}

const char *overlay_vfs(const struct overlay *o)
{
	return o->name;
}

bool overlay_has_pages(const struct overlay *o)
{
	return o->own != NULL;
}

void overlay_set_max(struct overlay *o, size_t bytes_max)
{
	o->bytes_max = bytes_max;
}

void overlay_renew(struct overlay *o)
{
	o->pages = o->below_pages = o->below->pages;
	o->renewals++;
}
