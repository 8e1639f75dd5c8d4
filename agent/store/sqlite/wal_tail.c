#include "agent/store/sqlite/wal_tail.h"

#include "agent/store/sqlite/frames.h"
#include "agent/store/sqlite/layer.h"

#include <stdlib.h>
#include <string.h>

/* This many consecutive frames with other salts count as left over from before a WAL restart. */
#define FOREIGN_FRAMES_MAX 256

/* Whether a checkpoint has copied the frame to the database file. `page` is a scratch buffer of one
 * page. Returns SQLite's code. */
static int is_in_file(const struct frames *f, const uint8_t *frame, uint8_t *page, bool *ret_is)
{
	const struct checksum_file *format = layer_checksums(f->file);
	uint32_t number = frames_big32(frame);

	/* A torn frame may have a new header before a page from the WAL's previous use. */
	if (!number || !checksum_holds(format, number, frame + FRAME_HEADER_BYTES) ||
	    !checksum_has_salts(format, frame + FRAME_HEADER_BYTES, f->salts))
		return SQLITE_OK;
	int rc = layer_read_unchecked(f->file, page, (int)f->page_bytes,
				      (int64_t)(number - 1) * f->page_bytes);
	*ret_is = !rc && checksum_is_same_write(format, page, frame + FRAME_HEADER_BYTES);
	return rc == SQLITE_IOERR_SHORT_READ ? SQLITE_OK : rc;
}

/* Sets *ret_copied if a dropped frame is in the file. Returns SQLite's code. */
static int scan(const struct frames *f, bool *ret_copied)
{
	int frame_bytes = FRAME_HEADER_BYTES + (int)f->page_bytes;
	uint8_t *frame = malloc((size_t)frame_bytes + f->page_bytes);
	int rc = frame ? SQLITE_OK : SQLITE_NOMEM;
	unsigned foreign = 0;

	for (uint32_t i = f->last + 1; !rc && !*ret_copied && foreign < FOREIGN_FRAMES_MAX; i++) {
		rc = layer_read_unchecked(f->wal, frame, frame_bytes, frames_offset(f, i));
		bool own = !rc && memcmp(frame + FRAME_SALTS_AT, f->salts, sizeof f->salts) == 0;
		foreign = own ? 0 : foreign + 1;
		if (own)
			rc = is_in_file(f, frame, frame + frame_bytes, ret_copied);
	}
	free(frame);
	return rc == SQLITE_IOERR_SHORT_READ ? SQLITE_OK : rc;
}

int wal_tail_check(struct connection *c, struct err *e)
{
	const char *path = sqlite3_db_filename(c->db, "main");
	bool copied = false;
	struct frames f;
	int code = layer_checksums(connection_file(c)) ? frames_locate(&f, c->db, e) : 1;

	if (!code)
		code = frames_measure(&f, e);
	if (code)
		return code < 0 ? code : 0;
	int rc = scan(&f, &copied);
	if (rc)
		return err_set(e, rc == SQLITE_NOMEM ? ERR_NOMEM : ERR_IO, "cannot read its WAL");
	return copied ? err_because(
				e, ERR_CORRUPT, REASON_DAMAGED, path,
				"its WAL is damaged after frame %u, which SQLite takes for the end",
				f.last)
		      : 0;
}
