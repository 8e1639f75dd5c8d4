#include "agent/store/sqlite/wal_tail.h"

#include "agent/store/sqlite/frames.h"
#include "agent/store/sqlite/layer.h"

#include <stdlib.h>
#include <string.h>

/* This many consecutive frames with other salts count as left over from before a WAL restart. */
#define FOREIGN_FRAMES_MAX 256

static int read_frame(const struct frames *f, uint32_t i, uint8_t *frame)
{
	return layer_read_unchecked(f->wal, frame, FRAME_HEADER_BYTES + (int)f->page_bytes,
				    frames_offset(f, i));
}

static bool has_own_salts(const struct frames *f, const uint8_t *frame)
{
	return memcmp(frame + FRAME_SALTS_AT, f->salts, sizeof f->salts) == 0;
}

/* A torn frame may have a new header before a page from the WAL's previous use. */
static bool is_intact(const struct frames *f, const uint8_t *frame)
{
	const struct checksum_file *format = layer_checksums(f->file);
	uint32_t number = frames_big32(frame);

	return number && has_own_salts(f, frame) &&
	       checksum_holds(format, number, frame + FRAME_HEADER_BYTES) &&
	       checksum_has_salts(format, frame + FRAME_HEADER_BYTES, f->salts);
}

/* Whether a checkpoint has copied this intact frame to the database file. The page's worth of bytes
 * after the frame is scratch space. Returns SQLite's code. */
static int is_in_file(const struct frames *f, uint8_t *frame, bool *ret_is)
{
	uint8_t *in_wal = frame + FRAME_HEADER_BYTES, *in_file = in_wal + f->page_bytes;
	int rc = layer_read_unchecked(f->file, in_file, (int)f->page_bytes,
				      (int64_t)(frames_big32(frame) - 1) * f->page_bytes);

	*ret_is = !rc && checksum_is_same_write(layer_checksums(f->file), in_file, in_wal);
	return rc == SQLITE_IOERR_SHORT_READ ? SQLITE_OK : rc;
}

/* What SQLite's recovery has left out. */
struct dropped {
	bool copied; /* one of these frames is in the file */
	uint32_t last_commit,
		pages; /* the last that ends a transaction, and the file's size then */
};

/* Returns SQLite's code. */
static int scan(const struct frames *f, uint8_t *frame, struct dropped *ret)
{
	unsigned foreign = 0;
	int rc = SQLITE_OK;

	for (uint32_t i = f->last + 1; !rc && foreign < FOREIGN_FRAMES_MAX; i++) {
		rc = read_frame(f, i, frame);
		bool own = !rc && has_own_salts(f, frame);
		foreign = own ? 0 : foreign + 1;
		if (own && frames_big32(frame + FRAME_SIZE_AT)) {
			ret->last_commit = i;
			ret->pages = frames_big32(frame + FRAME_SIZE_AT);
		}
		if (own && !ret->copied && is_intact(f, frame))
			rc = is_in_file(f, frame, &ret->copied);
	}
	return rc == SQLITE_IOERR_SHORT_READ ? SQLITE_OK : rc;
}

/* Whether the whole WAL was dropped, but is intact, and the file has the newest committed version
 * of each of its pages. Returns SQLite's code. */
static int is_all_in_file(const struct frames *f, const struct dropped *d, uint8_t *frame,
			  bool *ret_is)
{
	*ret_is = !f->last && d->last_commit && d->pages <= f->pages;
	if (!*ret_is)
		return SQLITE_OK;
	bool *seen = calloc((size_t)d->pages + 1, sizeof *seen);
	int rc = seen ? SQLITE_OK : SQLITE_NOMEM;

	for (uint32_t i = d->last_commit; i && !rc && *ret_is; i--) {
		rc = read_frame(f, i, frame);
		*ret_is = !rc && is_intact(f, frame);
		uint32_t number = frames_big32(frame);
		if (*ret_is && number <= d->pages && !seen[number]) {
			seen[number] = true;
			rc = is_in_file(f, frame, ret_is);
		}
	}
	free(seen);
	return rc;
}

/* Returns SQLite's code. */
static int is_mixture(const struct frames *f, bool *ret_is)
{
	uint8_t *frame = malloc(FRAME_HEADER_BYTES + 2 * (size_t)f->page_bytes);
	struct dropped d = {};
	bool all = false;
	int rc = frame ? scan(f, frame, &d) : SQLITE_NOMEM;

	if (!rc && d.copied)
		rc = is_all_in_file(f, &d, frame, &all);
	*ret_is = d.copied && !all;
	free(frame);
	return rc;
}

int wal_tail_check(struct connection *c, struct err *e)
{
	const char *path = sqlite3_db_filename(c->db, "main");
	bool mixed = false;
	struct frames f;
	int code = layer_checksums(connection_file(c)) ? frames_locate(&f, c->db, e) : 1;

	if (!code)
		code = frames_measure(&f, e);
	if (code)
		return code < 0 ? code : 0;
	int rc = is_mixture(&f, &mixed);
	if (rc)
		return err_set(e, rc == SQLITE_NOMEM ? ERR_NOMEM : ERR_IO, "cannot read its WAL");
	if (!mixed)
		return 0;
	return err_because(e, ERR_CORRUPT, REASON_DAMAGED, path,
			   "its WAL is damaged after frame %u, which SQLite takes for the end",
			   f.last);
}
