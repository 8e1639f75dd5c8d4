#include "agent/store/sqlite/pinned.h"

#include "agent/store/sqlite/connection.h"
#include "agent/store/sqlite/layer.h"
#include "common/clock.h"

#include <stdlib.h>
#include <string.h>

#define XXH_STATIC_LINKING_ONLY
#define XXH_INLINE_ALL
#include <xxhash.h>

#define FILE_VERSIONS_AT 18 /* two bytes; both 2: WAL mode */

#define PIECE_BYTES (1u << 20)
#define WRITE_OUT_BYTES (4u << 20)
#define PAUSE_US_MIN 1000
#define PAUSE_US_MAX 100000

/* Position of a page's newest version. */
struct in_wal {
	uint32_t page;
	uint32_t frame; /* from 1 */
};

struct pinned {
	struct connection c;
	sqlite3_vfs *vfs;
	struct frames state;
	char *path;
	uint64_t applied;
	uint32_t page_bytes, pages;
	uint32_t frames;    /* valid frames in the WAL; 0: the file alone is the state */
	struct in_wal *map; /* by page; built when copying begins */
	size_t map_n;
};

uint64_t pinned_applied(const struct pinned *p)
{
	return p->applied;
}

uint64_t pinned_bytes(const struct pinned *p)
{
	return (uint64_t)p->pages * p->page_bytes;
}

const struct frames *pinned_frames(const struct pinned *p)
{
	return &p->state;
}

void pinned_free(struct pinned *p)
{
	if (!p)
		return;
	if (p->c.db && !sqlite3_get_autocommit(p->c.db))
		connection_exec(&p->c, "COMMIT", NULL);
	connection_close(&p->c);
	free(p->map);
	free(p->path);
	free(p);
}

/* Reads from the wal-index which part of the WAL the transaction sees. The wal-index does not
 * change, since nobody writes now. */
static int read_index(struct pinned *p, struct err *e)
{
	int code = frames_locate(&p->state, p->c.db, e);

	if (!code && p->state.last && p->state.pages != p->pages)
		code = err_set(e, ERR_BUSY, "%s is being written to", p->path);
	p->state.pages = p->pages;
	p->state.page_bytes = p->page_bytes;
	p->frames = p->state.last > p->state.in_file ? p->state.last : 0;
	return code;
}

static int read_sizes(struct pinned *p, struct err *e)
{
	int64_t bytes = 0, pages = 0, applied = -1;

	if (connection_int(&p->c, "SELECT applied FROM drover_meta", -1, &applied, e) ||
	    connection_int(&p->c, "PRAGMA page_size", 0, &bytes, e) ||
	    connection_int(&p->c, "PRAGMA page_count", 0, &pages, e))
		return e->code;
	if (applied < 0 || bytes < 512 || bytes > 65536 || pages < 1 || pages > UINT32_MAX)
		return err_set(e, ERR_CORRUPT, "%s is not a namespace file", p->path);
	p->applied = (uint64_t)applied;
	p->page_bytes = (uint32_t)bytes;
	p->pages = (uint32_t)pages;
	return 0;
}

static int hold(struct pinned *p, bool *ret_empty, struct err *e)
{
	int64_t tables = 0;

	if (connection_exec(&p->c, "BEGIN", e) ||
	    connection_int(&p->c, "SELECT count(*) FROM sqlite_schema WHERE name='drover_meta'", 0,
			   &tables, e))
		return e->code;
	*ret_empty = tables == 0;
	if (*ret_empty)
		return 0;
	int code = read_sizes(p, e);
	return code ? code : read_index(p, e);
}

int pinned_open(struct pinned **ret, const char *path, const char *vfs, struct err *e)
{
	struct connection_options o = {
		.path = path, .vfs = vfs, .readonly = true, .existing = true, .statements_max = 8};
	struct err local = {0};
	int there = 0, code = 0;
	bool empty = false;

	e = e ? e : &local;
	struct pinned *p = calloc(1, sizeof *p);
	if (!p || !(p->path = strdup(path))) {
		free(p);
		return err_set(e, ERR_NOMEM, "no memory to copy %s", path);
	}
	p->vfs = sqlite3_vfs_find(vfs);
	if (!p->vfs)
		code = err_set(e, ERR_INVALID, "no such SQLite VFS");
	else if (p->vfs->xAccess(p->vfs, path, SQLITE_ACCESS_READWRITE, &there) != SQLITE_OK ||
		 !there)
		code = err_set(e, ERR_NOT_FOUND, "%s does not exist", path);
	if (!code)
		code = connection_open(&p->c, &o, e);
	if (!code)
		code = hold(p, &empty, e);
	if (code || empty) {
		pinned_free(p);
		p = NULL;
	}
	if (!code)
		*ret = p;
	return code;
}

/* --- copying --- */

static int by_page(const void *a, const void *b)
{
	const struct in_wal *x = a, *y = b;

	if (x->page != y->page)
		return x->page < y->page ? -1 : 1;
	return x->frame < y->frame ? -1 : x->frame > y->frame;
}

static int read_wal(struct pinned *p, uint32_t frame, uint8_t *to, struct err *e)
{
	sqlite3_file *wal = p->state.wal;
	int rc = wal->pMethods->xRead(wal, to, (int)p->page_bytes,
				      frames_offset(&p->state, frame) + FRAME_HEADER_BYTES);

	if (rc == SQLITE_IOERR_DATA)
		return layer_error(e);
	if (rc == SQLITE_IOERR_SHORT_READ)
		return err_because(e, ERR_CORRUPT, REASON_DAMAGED, p->path,
				   "%s-wal is damaged: it ends before frame %u of %u", p->path,
				   frame, p->frames);
	return rc ? err_set(e, rc == SQLITE_IOERR_NOMEM ? ERR_NOMEM : ERR_IO,
			    "cannot read frame %u of %s-wal", frame, p->path)
		  : 0;
}

static int make_map(struct pinned *p, struct err *e)
{
	size_t kept = 0;

	p->map = calloc((size_t)p->frames + 1, sizeof *p->map);
	if (!p->map)
		return err_set(e, ERR_NOMEM, "no memory to copy %s", p->path);
	for (uint32_t i = 0; i < p->frames; i++) {
		p->map[i] = (struct in_wal){frames_page_in(p->state.file, i + 1), i + 1};
		if (!p->map[i].page)
			return err_set(e, ERR_IO, "cannot read the WAL index of %s", p->path);
	}
	qsort(p->map, p->frames, sizeof *p->map, by_page);
	for (uint32_t i = 0; i < p->frames; i++)
		if (i + 1 == p->frames || p->map[i].page != p->map[i + 1].page)
			p->map[kept++] = p->map[i];
	p->map_n = kept;
	return 0;
}

struct copying {
	struct pinned *p;
	struct pinned_copy *o;
	struct disk_file *to;
	XXH3_state_t *hash;
	uint8_t *piece;
	size_t next;	      /* in the map */
	uint64_t written_out; /* bytes */
};

/* Reads without verifying checksums: a checkpoint may be writing pages that are also in the WAL. */
static int read_file(struct pinned *p, void *to, int n, sqlite3_int64 at, uint32_t *ret_pages,
		     struct err *e)
{
	sqlite3_int64 size = 0;
	int rc = p->state.file->pMethods->xFileSize(p->state.file, &size);

	if (rc == SQLITE_OK)
		rc = layer_read_unchecked(p->state.file, to, n, at);
	if (rc != SQLITE_OK && rc != SQLITE_IOERR_SHORT_READ)
		return err_set(e, ERR_IO, "cannot read %s at byte %lld", p->path, (long long)at);
	if (size < at)
		size = at;
	*ret_pages = (uint32_t)((size - at < n ? size - at : n) / p->page_bytes);
	return 0;
}

static int lacks_page(struct pinned *p, uint32_t page, struct err *e)
{
	return err_because(e, ERR_CORRUPT, REASON_DAMAGED, p->path,
			   "%s is damaged: page %u of %u is in neither the file nor its WAL",
			   p->path, page, p->pages);
}

/* Reads the pages first to first + n - 1. */
static int read_piece(struct copying *c, uint32_t first, uint32_t n, struct err *e)
{
	struct pinned *p = c->p;
	uint32_t in_file = 0;

	int code = read_file(p, c->piece, (int)(n * p->page_bytes),
			     (sqlite3_int64)(first - 1) * p->page_bytes, &in_file, e);
	for (uint32_t i = 0; i < n && !code; i++) {
		uint8_t *page = c->piece + (size_t)i * p->page_bytes;
		if (c->next < p->map_n && p->map[c->next].page == first + i)
			code = read_wal(p, p->map[c->next++].frame, page, e);
		else if (i < in_file)
			code = layer_check(p->state.file, first + i, page, e);
		else if (!checksum_is_lock_page(p->page_bytes, first + i))
			code = lacks_page(p, first + i, e);
	}
	return code;
}

/* Writes to the disk for at most half of the time, so that syncs of the log are not delayed
 * much. */
static void write_out(struct copying *c, uint64_t upto)
{
	uint64_t began_us = clock_mono_us();

	c->o->disk->write_out(c->to, c->written_out, upto - c->written_out);
	c->written_out = upto;
	uint64_t took_us = clock_mono_us() - began_us;
	if (took_us >= PAUSE_US_MIN)
		c->p->vfs->xSleep(c->p->vfs,
				  (int)(took_us < PAUSE_US_MAX ? took_us : PAUSE_US_MAX));
}

static int copy_piece(struct copying *c, uint32_t first, uint32_t n, struct err *e)
{
	struct pinned *p = c->p;
	uint64_t at = (uint64_t)(first - 1) * p->page_bytes;
	size_t bytes = (size_t)n * p->page_bytes;
	int code = read_piece(c, first, n, e);

	if (!code && first == 1 &&
	    (memcmp(c->piece, FILE_MAGIC, sizeof FILE_MAGIC) != 0 ||
	     c->piece[FILE_VERSIONS_AT] != 2 || c->piece[FILE_VERSIONS_AT + 1] != 2))
		code = err_set(e, ERR_CORRUPT, "%s is not a SQLite file in WAL mode", p->path);
	if (!code)
		code = disk_pwrite(c->o->disk, c->to, c->piece, bytes, at, e);
	if (code)
		return code;
	XXH3_128bits_update(c->hash, c->piece, bytes);
	if (c->o->copied)
		c->o->copied(c->o->ctx, bytes);
	if (at + bytes - c->written_out >= WRITE_OUT_BYTES)
		write_out(c, at + bytes);
	return 0;
}

static int copy_all(struct copying *c, struct err *e)
{
	struct pinned *p = c->p;
	uint32_t step = PIECE_BYTES / p->page_bytes;
	int code = 0;

	for (uint32_t first = 1; first <= p->pages && !code;) {
		uint32_t n = p->pages - first + 1 < step ? p->pages - first + 1 : step;
		if (c->o->stop && c->o->stop(c->o->ctx))
			return err_set(e, ERR_CLOSED, "stopped while copying %s", p->path);
		code = copy_piece(c, first, n, e);
		if (UINT32_MAX - first < n)
			break;
		first += n;
	}
	if (!code)
		code = c->o->disk->sync(c->to, e);
	return code;
}

int pinned_copy(struct pinned *p, struct pinned_copy *o, struct err *e)
{
	struct copying c = {.p = p, .o = o};
	XXH128_canonical_t canonical;
	int code = make_map(p, e);

	c.hash = XXH3_createState();
	c.piece = malloc(PIECE_BYTES);
	if (!code && (!c.hash || !c.piece))
		code = err_set(e, ERR_NOMEM, "no memory to copy %s", p->path);
	if (!code) {
		XXH3_128bits_reset(c.hash);
		code = o->disk->open(o->disk->ctx, o->path, DISK_CREATE, &c.to, e);
	}
	if (!code)
		code = copy_all(&c, e);
	if (!code) {
		XXH128_canonicalFromHash(&canonical, XXH3_128bits_digest(c.hash));
		memcpy(o->digest, canonical.digest, sizeof o->digest);
	}
	o->disk->close(c.to);
	free(c.piece);
	XXH3_freeState(c.hash);
	return code;
}
