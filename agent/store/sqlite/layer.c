#include "agent/store/sqlite/layer.h"

#include "agent/store/sqlite/frames.h"
#include "agent/store/sqlite/gather.h"
#include "agent/store/sqlite/unsummed.h"

#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define NAME_BYTES 64
#define PAGE_BYTES_MIN 512

/* SQLite uses it until the program ends, so it is never freed. */
struct layer {
	sqlite3_vfs vfs; /* must be first */
	sqlite3_vfs *below;
	char name[NAME_BYTES];
	layer_observer *observer;
	void *observer_ctx;
	struct layer *next;
};

/* A database or its WAL. */
struct layer_file {
	sqlite3_file base;	     /* must be first */
	struct layer_file *database; /* itself, unless it is a WAL */
	/* Of a database: */
	const struct layer *layer;
	const char *path;
	enum { CHECKSUMS_UNKNOWN, CHECKSUMS_OFF, CHECKSUMS_ON } checksums;
	bool is_copy; /* LAYER_URI_CHECKSUMS */
	bool has_wal;
	struct checksum_file format;
	uint32_t stamps;  /* counts checksummed writes, from a random start; 0: none yet */
	uint8_t salts[8]; /* of the last frame that was written to its WAL */
	uint8_t *page;	  /* buffer for reads of a part of a page; NULL: not allocated yet */
	/* Of a WAL: */
	struct write_gather gather;
	struct unsummed unsummed;
	sqlite3_int64 next_page_at; /* offset of the page after the last frame header written */
	uint32_t next_page;	    /* that page's number */
	alignas(8) unsigned char below[];
};

static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER; /* guards the list */
static struct layer *layers;
static thread_local struct err last_damage;
static thread_local uint64_t damaged_pages;
static const sqlite3_io_methods methods;

static struct layer_file *of(sqlite3_file *f)
{
	return (struct layer_file *)f;
}

static sqlite3_file *below(sqlite3_file *f)
{
	return (sqlite3_file *)(void *)of(f)->below;
}

#define BELOW(f, method, ...) below(f)->pMethods->method(below(f), ##__VA_ARGS__)

static bool is_wal(const struct layer_file *f)
{
	return f->database != f;
}

/* --- pages --- */

/* The number of the page, or of the frame in a WAL; 0: these bytes are not one whole page. */
static uint32_t place_of(const struct layer_file *f, int n, sqlite3_int64 at)
{
	const struct layer_file *db = f->database;
	sqlite3_int64 first = is_wal(f) ? WAL_HEADER_BYTES + FRAME_HEADER_BYTES : 0;
	sqlite3_int64 step = is_wal(f) ? n + FRAME_HEADER_BYTES : n;

	if (db->checksums == CHECKSUMS_ON ? (uint32_t)n != db->format.page_bytes
					  : n < PAGE_BYTES_MIN || (n & (n - 1)) != 0)
		return 0;
	return at >= first && (at - first) % step == 0 ? (uint32_t)((at - first) / step) + 1 : 0;
}

/* Call it with each page until it returns true. */
static bool has_checksums(struct layer_file *db, const uint8_t *page, int n)
{
	if (db->checksums == CHECKSUMS_UNKNOWN &&
	    (db->is_copy || memcmp(page, FILE_MAGIC, sizeof FILE_MAGIC) == 0)) {
		db->format = checksum_file_of(db->path, (uint32_t)n);
		db->checksums = db->is_copy || checksum_is_expected(&db->format, page)
					? CHECKSUMS_ON
					: CHECKSUMS_OFF;
	}
	return db->checksums == CHECKSUMS_ON;
}

void layer_report(sqlite3_file *f, const struct err *e)
{
	struct layer_file *db = f->pMethods == &methods ? of(f)->database : NULL;
	int moved = 0;

	if (!db || !db->layer->observer)
		return;
	BELOW(&db->base, xFileControl, SQLITE_FCNTL_HAS_MOVED, &moved);
	if (!moved)
		db->layer->observer(db->layer->observer_ctx, &(struct layer_damage){db->path, e});
}

static int report(struct layer_file *f, uint32_t page, bool unreadable)
{
	const char *path = f->database->path, *slash = strrchr(path, '/');

	err_because(&last_damage, ERR_CORRUPT, REASON_DAMAGED, path, "page %u %s %s%s %s", page,
		    is_wal(f) ? "in" : "of", slash ? slash + 1 : path, is_wal(f) ? "-wal" : "",
		    unreadable ? "cannot be read" : "is damaged (wrong checksum)");
	last_damage.detail.id = page;
	damaged_pages++;
	layer_report(&f->base, &last_damage);
	return SQLITE_IOERR_DATA;
}

uint64_t layer_damaged_pages(void)
{
	return damaged_pages;
}

int layer_error(struct err *e)
{
	if (e)
		*e = last_damage;
	return ERR_CORRUPT;
}

int layer_read_unchecked(sqlite3_file *f, void *to, int n, sqlite3_int64 at)
{
	int rc = is_wal(of(f)) ? gather_before_read(&of(f)->gather, below(f)) : SQLITE_OK;

	return rc ? rc : BELOW(f, xRead, to, n, at);
}

/* 0: the WAL's index cannot be read. */
static uint32_t number_at(struct layer_file *f, uint32_t place)
{
	return is_wal(f) ? frames_page_in(below(&f->database->base), place) : place;
}

static int read_checked(struct layer_file *f, void *to, int n, sqlite3_int64 at)
{
	struct layer_file *db = f->database;
	int rc = layer_read_unchecked(&f->base, to, n, at);
	uint32_t place = place_of(f, n, at);

	if (place && rc == SQLITE_IOERR_CORRUPTFS) /* EIO */
		return report(f, number_at(f, place), true);
	/* Without a WAL, SQLite may read a page that it has not written yet. */
	if (!place || (rc && !(rc == SQLITE_IOERR_SHORT_READ && db->has_wal)) ||
	    !has_checksums(db, to, n))
		return rc;
	uint32_t number = number_at(f, place);
	if (!number)
		return SQLITE_IOERR_SHMMAP;
	return checksum_holds(&db->format, number, to) ? rc : report(f, number, false);
}

static bool is_whole_frame(const struct layer_file *f, int n, sqlite3_int64 at)
{
	int bytes = n - FRAME_HEADER_BYTES;

	return is_wal(f) && bytes >= PAGE_BYTES_MIN && (bytes & (bytes - 1)) == 0 &&
	       at % n == WAL_HEADER_BYTES;
}

/* For SQLite's recovery, which comes before page 1 is read. A frame's own checksum is the same for
 * every trailer (checksum.h), so it misses a torn write that has lost nothing else. Such a frame is
 * made invalid here, like any other that is torn. */
static int read_frame(struct layer_file *f, uint8_t *frame, int n, sqlite3_int64 at)
{
	uint8_t header[CHECKSUM_FILE_HEADER_BYTES];
	int rc = layer_read_unchecked(&f->base, frame, n, at);
	struct checksum_file format =
		checksum_file_of(f->database->path, (uint32_t)n - FRAME_HEADER_BYTES);

	if (rc || f->database->checksums == CHECKSUMS_OFF ||
	    checksum_holds(&format, frames_big32(frame), frame + FRAME_HEADER_BYTES))
		return rc;
	rc = BELOW(&f->database->base, xRead, header, sizeof header, 0);
	if (!rc && checksum_is_declared(header))
		frame[FRAME_HEADER_BYTES - 1] ^= 1;
	return rc == SQLITE_IOERR_SHORT_READ ? SQLITE_OK : rc;
}

/* Since 3.45, SQLite reads the beginning of an overflow page without the rest. */
static int on_read(sqlite3_file *file, void *to, int n, sqlite3_int64 at)
{
	struct layer_file *f = of(file);
	int bytes = (int)f->format.page_bytes;

	if (unsummed_is_due(&f->unsummed, n, at)) {
		int rc = gather_before_read(&f->gather, below(file));
		return rc ? rc : unsummed_read(&f->unsummed, below(file), to, at);
	}
	if (is_whole_frame(f, n, at))
		return read_frame(f, to, n, at);
	if (f->checksums != CHECKSUMS_ON || n >= bytes || at == 0 || at % bytes != 0)
		return read_checked(f, to, n, at);
	if (!f->page && !(f->page = malloc((size_t)bytes)))
		return SQLITE_IOERR_NOMEM;
	int rc = read_checked(f, f->page, bytes, at);
	memcpy(to, f->page, (size_t)n);
	return rc;
}

/* Writes the checksum into the caller's page, although it is const. That is safe: SQLite does not
 * use the reserved bytes, and the page belongs to this connection. */
static void stamp(struct layer_file *db, uint32_t number, const void *page)
{
	if (!db->stamps)
		sqlite3_randomness(sizeof db->stamps, &db->stamps);
	checksum_stamp(&db->format, number, checksum_serial(db->salts, ++db->stamps),
		       (uint8_t *)(uintptr_t)page);
}

/* Writes empty pages from the end of the file up to this one. */
static int fill_before(struct layer_file *db, uint32_t number)
{
	sqlite3_int64 size = 0, bytes = db->format.page_bytes;
	int rc = BELOW(&db->base, xFileSize, &size);
	uint32_t hole = (uint32_t)(size / bytes) + 1;

	if (rc || hole >= number)
		return rc;
	uint8_t *empty = calloc(1, (size_t)bytes);
	for (rc = empty ? SQLITE_OK : SQLITE_IOERR_NOMEM; !rc && hole < number; hole++) {
		stamp(db, hole, empty);
		rc = BELOW(&db->base, xWrite, empty, (int)bytes, (hole - 1) * bytes);
	}
	free(empty);
	return rc;
}

static int write_database(struct layer_file *db, const void *from, int n, sqlite3_int64 at)
{
	uint32_t number = db->has_wal ? 0 : place_of(db, n, at);
	int rc = SQLITE_OK;

	if (number && has_checksums(db, from, n)) {
		stamp(db, number, from);
		rc = fill_before(db, number);
	}
	return rc ? rc : BELOW(&db->base, xWrite, from, n, at);
}

static int write_wal(struct layer_file *f, const void *from, int n, sqlite3_int64 at)
{
	if (n == FRAME_HEADER_BYTES) {
		if (unsummed_note(&f->unsummed, from, at))
			memcpy(f->database->salts, (const uint8_t *)from + FRAME_SALTS_AT,
			       sizeof f->salts);
		f->next_page_at = at + n;
		f->next_page = frames_big32(from);
	} else if (at > 0 && f->database->checksums == CHECKSUMS_ON) {
		/* A page that follows no frame header overwrites a frame of the same
		 * transaction. */
		uint32_t frame = place_of(f, n, at);
		uint32_t number = !frame		  ? 0
				  : at == f->next_page_at ? f->next_page
							  : number_at(f, frame);
		if (!number)
			return SQLITE_IOERR_WRITE;
		stamp(f->database, number, from);
	}
	return gather_write(&f->gather, below(&f->base), from, n, at);
}

static int on_write(sqlite3_file *f, const void *from, int n, sqlite3_int64 at)
{
	return is_wal(of(f)) ? write_wal(of(f), from, n, at) : write_database(of(f), from, n, at);
}

const struct checksum_file *layer_checksums(sqlite3_file *f)
{
	const struct layer_file *db = of(f)->database;

	return db->checksums == CHECKSUMS_ON ? &db->format : NULL;
}

int layer_report_page(sqlite3_file *f, uint32_t number, struct err *e)
{
	report(of(f), number, false);
	return layer_error(e);
}

int layer_check(sqlite3_file *f, uint32_t number, const uint8_t *page, struct err *e)
{
	const struct checksum_file *format = layer_checksums(f);

	return !format || checksum_holds(format, number, page) ? 0
							       : layer_report_page(f, number, e);
}

/* --- the other methods --- */

static int flush(sqlite3_file *f)
{
	return gather_flush(&of(f)->gather, below(f));
}

static int on_close(sqlite3_file *f)
{
	gather_done(&of(f)->gather);
	free(of(f)->page);
	if (is_wal(of(f)))
		of(f)->database->has_wal = false;
	return BELOW(f, xClose);
}

static int on_truncate(sqlite3_file *f, sqlite3_int64 size)
{
	int rc = flush(f);

	return rc ? rc : BELOW(f, xTruncate, size);
}

static int on_sync(sqlite3_file *f, int flags)
{
	int rc = flush(f);

	return rc ? rc : BELOW(f, xSync, flags);
}

static int on_size(sqlite3_file *f, sqlite3_int64 *ret_size)
{
	int rc = flush(f);

	return rc ? rc : BELOW(f, xFileSize, ret_size);
}

static int on_lock(sqlite3_file *f, int level)
{
	return BELOW(f, xLock, level);
}

static int on_unlock(sqlite3_file *f, int level)
{
	return BELOW(f, xUnlock, level);
}

static int on_is_reserved(sqlite3_file *f, int *ret_reserved)
{
	return BELOW(f, xCheckReservedLock, ret_reserved);
}

static int on_control(sqlite3_file *f, int op, void *argument)
{
	return BELOW(f, xFileControl, op, argument);
}

static int on_sector(sqlite3_file *f)
{
	return BELOW(f, xSectorSize);
}

static int on_properties(sqlite3_file *f)
{
	return BELOW(f, xDeviceCharacteristics);
}

static int on_shm_map(sqlite3_file *f, int region, int size, int extend, void volatile **to)
{
	return BELOW(f, xShmMap, region, size, extend, to);
}

static int on_shm_lock(sqlite3_file *f, int first, int count, int flags)
{
	return BELOW(f, xShmLock, first, count, flags);
}

static void on_shm_barrier(sqlite3_file *f)
{
	BELOW(f, xShmBarrier);
}

static int on_shm_unmap(sqlite3_file *f, int deletes)
{
	return BELOW(f, xShmUnmap, deletes);
}

/* A mapped page would not be checked. */
static int on_fetch(sqlite3_file *f, sqlite3_int64 at, int n, void **ret_page)
{
	(void)f, (void)at, (void)n;
	*ret_page = NULL;
	return SQLITE_OK;
}

static int on_unfetch(sqlite3_file *f, sqlite3_int64 at, void *page)
{
	return below(f)->pMethods->iVersion < 3 ? SQLITE_OK : BELOW(f, xUnfetch, at, page);
}

static const sqlite3_io_methods methods = {
	.iVersion = 3,
	.xClose = on_close,
	.xRead = on_read,
	.xWrite = on_write,
	.xTruncate = on_truncate,
	.xSync = on_sync,
	.xFileSize = on_size,
	.xLock = on_lock,
	.xUnlock = on_unlock,
	.xCheckReservedLock = on_is_reserved,
	.xFileControl = on_control,
	.xSectorSize = on_sector,
	.xDeviceCharacteristics = on_properties,
	.xShmMap = on_shm_map,
	.xShmLock = on_shm_lock,
	.xShmBarrier = on_shm_barrier,
	.xShmUnmap = on_shm_unmap,
	.xFetch = on_fetch,
	.xUnfetch = on_unfetch,
};

static int on_open(sqlite3_vfs *v, const char *name, sqlite3_file *file, int flags, int *ret_flags)
{
	const struct layer *l = (const struct layer *)v;
	struct layer_file *f = of(file);

	if (!name || !(flags & (SQLITE_OPEN_MAIN_DB | SQLITE_OPEN_WAL)))
		return l->below->xOpen(l->below, name, file, flags, ret_flags);
	*f = (struct layer_file){.database = f, .layer = l, .path = name};
	below(file)->pMethods = NULL;
	int rc = l->below->xOpen(l->below, name, below(file), flags, ret_flags);
	if (!below(file)->pMethods)
		return rc;
	f->base.pMethods = &methods;
	if (flags & SQLITE_OPEN_WAL) {
		f->database = of(sqlite3_database_file_object(name));
		f->database->has_wal = true;
	} else {
		f->is_copy = sqlite3_uri_boolean(name, LAYER_URI_CHECKSUMS, false);
	}
	return rc;
}

/* --- layers --- */

static struct layer *make(sqlite3_vfs *under)
{
	struct layer *l = calloc(1, sizeof *l);

	if (!l)
		return NULL;
	l->below = under;
	snprintf(l->name, sizeof l->name, "%s, layered", under->zName);
	l->vfs = *under;
	l->vfs.pNext = NULL;
	l->vfs.zName = l->name;
	l->vfs.szOsFile += (int)sizeof(struct layer_file);
	l->vfs.xOpen = on_open;
	sqlite3_vfs_register(&l->vfs, 0);
	l->next = layers;
	return layers = l;
}

static struct layer *layer_of(const char *name)
{
	sqlite3_vfs *under = sqlite3_vfs_find(name);
	struct layer *l;

	pthread_mutex_lock(&lock);
	for (l = layers; l && l->below != under;)
		l = l->next;
	if (!l && under)
		l = make(under);
	pthread_mutex_unlock(&lock);
	return l;
}

const char *layer_vfs(const char *name)
{
	const struct layer *l = layer_of(name);

	return l ? l->name : NULL;
}

void layer_observe(const char *name, layer_observer *observer, void *ctx)
{
	struct layer *l = layer_of(name);

	if (!l)
		return;
	l->observer = observer;
	l->observer_ctx = ctx;
}
