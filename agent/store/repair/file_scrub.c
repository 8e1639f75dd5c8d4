#include "agent/store/repair/file_scrub.h"

#include "agent/store/namespace/damage.h"
#include "agent/store/sqlite/layer.h"
#include "agent/store/sqlite/prefetch.h"

#include <stdlib.h>
#include <string.h>

int file_scrub_begin(struct file_scrub *f, struct store *s, uint64_t ns, struct err *e)
{
	*f = (struct file_scrub){0};
	int code = page_view_open(&f->view, s, ns, e);

	/* Without its header, a file would pass for one that has no checksums. */
	if (!code && (code = connection_exec(&f->view.connection, "PRAGMA schema_version", e)))
		page_view_close(&f->view);
	if (code)
		store_note_error(s, ns, e);
	return code;
}

void file_scrub_end(struct file_scrub *f)
{
	page_view_close(&f->view);
}

/* Bytes that cannot be read are left as zeros, which fail the checksum. false: the read has failed
 * for a reason other than a disk fault. */
static bool read_from_disk(sqlite3_file *file, uint8_t *to, size_t n, int64_t at)
{
	prefetch_bypass_cache(true);
	int rc = layer_read_unchecked(file, to, (int)n, at);
	prefetch_bypass_cache(false);
	if (rc && rc != SQLITE_IOERR_SHORT_READ)
		memset(to, 0, n);
	return !rc || rc == SQLITE_IOERR_SHORT_READ || rc == SQLITE_IOERR_CORRUPTFS;
}

static int confirm_page(struct page_view *v, uint32_t number, uint8_t *page, struct err *e)
{
	int code = v->fixed ? 0 : page_view_fix(v, e);

	return code || number > v->frames.pages ? code : frames_read(&v->frames, number, page, e);
}

static int scrub_pages(struct file_scrub *f, sqlite3_file *file, uint32_t n, uint8_t *piece,
		       struct err *e)
{
	const struct checksum_file *format = layer_checksums(file);
	size_t bytes = format->page_bytes;
	int code = 0;

	read_from_disk(file, piece, n * bytes, (int64_t)f->pages * (int64_t)bytes);
	for (uint8_t *page = piece; n-- > 0 && !code; page += bytes)
		if (!checksum_holds(format, ++f->pages, page))
			code = confirm_page(&f->view, f->pages, page, e);
	page_view_release(&f->view);
	return code;
}

/* Committed frames stay as they are until the WAL restarts, which first changes its salts. */
static int scrub_frames(struct file_scrub *f, const struct frames *wal, uint32_t n, uint8_t *piece,
			struct err *e)
{
	const struct checksum_file *format = layer_checksums(wal->file);
	size_t bytes = FRAME_HEADER_BYTES + format->page_bytes;
	struct frames after;

	if (!read_from_disk(wal->wal, piece, n * bytes, frames_offset(wal, f->frames + 1)))
		return err_set(e, ERR_IO, "cannot read the WAL");
	for (const uint8_t *frame = piece; n-- > 0; frame += bytes) {
		uint32_t number = frames_page_in(wal->file, ++f->frames);
		if (frames_big32(frame) == number &&
		    memcmp(frame + FRAME_SALTS_AT, wal->salts, sizeof wal->salts) == 0 &&
		    checksum_holds(format, number, frame + FRAME_HEADER_BYTES))
			continue;
		if (number && frames_locate(&after, f->view.connection.db, e) == 0 &&
		    memcmp(after.salts, wal->salts, sizeof wal->salts) == 0)
			return layer_report_page(wal->wal, number, e);
		f->frames = UINT32_MAX;
		break;
	}
	return 0;
}

static uint32_t least(uint32_t a, uint32_t b)
{
	return a < b ? a : b;
}

int file_scrub_step(struct file_scrub *f, uint64_t max_bytes, uint64_t *bytes, struct err *e)
{
	struct connection *c = &f->view.connection;
	sqlite3_file *file = connection_file(c);
	const struct checksum_file *format = layer_checksums(file);
	sqlite3_int64 size = 0;
	struct frames wal;

	if (!format)
		return 0;
	if (file->pMethods->xFileSize(file, &size) != SQLITE_OK)
		return err_set(e, ERR_IO, "cannot read the size of the file");
	int code = frames_locate(&wal, c->db, e);
	if (code)
		return code == ERR_BUSY ? 1 : code;
	uint32_t pages = (uint32_t)(size / format->page_bytes);
	bool in_file = f->pages < pages;
	if (!in_file && f->frames >= wal.last)
		return 0;
	uint32_t n = least((uint32_t)(max_bytes / format->page_bytes) + 1,
			   in_file ? pages - f->pages : wal.last - f->frames);
	uint8_t *piece = malloc((size_t)n * (FRAME_HEADER_BYTES + format->page_bytes));
	if (!piece)
		return err_set(e, ERR_NOMEM, "no memory to check the file");
	code = in_file ? scrub_pages(f, file, n, piece, e) : scrub_frames(f, &wal, n, piece, e);
	free(piece);
	*bytes += (uint64_t)n * format->page_bytes;
	return code ? code : 1;
}
