#include "agent/store/sqlite/frames.h"

#include "agent/store/sqlite/layer.h"

#include <string.h>

#define FILE_PAGE_SIZE_AT 16
/* The WAL index consists of regions with the page numbers of frames, and a hash table of them. */
#define REGION_BYTES 32768
#define REGION_FRAMES 4096
#define REGION_SLOTS 8192
#define HASH_FACTOR 383
/* The first region begins with two copies of the header, and the state of checkpoints. */
#define FIRST_WORDS 34
#define INITIALISED_BYTE 12
#define PAGE_SIZE_BYTE 14
enum { LAST_WORD = 4, PAGES_WORD = 5, SALTS_WORD = 8, BACKFILLED_WORD = 24 };

/* SQLite orders its writes to the index by means that the sanitizer does not see. */
#define READS_INDEX __attribute__((no_sanitize("thread")))

static const uint32_t volatile *map(sqlite3_file *file, uint32_t region)
{
	void volatile *p = NULL;

	if (!file || !file->pMethods || file->pMethods->iVersion < 2 ||
	    file->pMethods->xShmMap(file, (int)region, REGION_BYTES, 0, &p) != SQLITE_OK)
		return NULL;
	return p;
}

static uint32_t page_bytes_of(uint32_t stored)
{
	return stored == 1 ? 65536 : stored;
}

READS_INDEX int frames_locate(struct frames *f, sqlite3 *db, struct err *e)
{
	bool torn = false;
	uint16_t size;

	*f = (struct frames){0};
	sqlite3_file_control(db, "main", SQLITE_FCNTL_FILE_POINTER, &f->file);
	sqlite3_file_control(db, "main", SQLITE_FCNTL_JOURNAL_POINTER, &f->wal);
	const uint32_t volatile *index = map(f->file, 0);
	if (!index)
		return err_set(e, ERR_IO, "cannot read the WAL index of %s",
			       sqlite3_db_filename(db, "main"));
	/* Read the backfill count before the header: a WAL restart resets it after the header. */
	f->in_file = index[BACKFILLED_WORD];
	f->file->pMethods->xShmBarrier(f->file);
	for (size_t i = 0; i < FRAMES_HEADER_WORDS; i++)
		f->header[i] = index[i];
	f->file->pMethods->xShmBarrier(f->file);
	for (size_t i = 0; i < FRAMES_HEADER_WORDS; i++)
		torn |= f->header[i] != index[FRAMES_HEADER_WORDS + i];
	if (torn || !((const uint8_t *)f->header)[INITIALISED_BYTE])
		return err_set(e, ERR_BUSY, "%s is being written to",
			       sqlite3_db_filename(db, "main"));
	f->last = f->header[LAST_WORD];
	f->pages = f->header[PAGES_WORD];
	memcpy(&size, (const uint8_t *)f->header + PAGE_SIZE_BYTE, sizeof size);
	f->page_bytes = page_bytes_of(size);
	memcpy(f->salts, &f->header[SALTS_WORD], sizeof f->salts);
	return 0;
}

bool frames_same(const struct frames *a, const struct frames *b)
{
	return memcmp(a->header, b->header, sizeof a->header) == 0;
}

int64_t frames_offset(const struct frames *f, uint32_t frame)
{
	return WAL_HEADER_BYTES + (int64_t)(frame - 1) * (FRAME_HEADER_BYTES + f->page_bytes);
}

int64_t frames_wal_bytes(const struct frames *f)
{
	return frames_offset(f, f->last + 1);
}

static int read_at(sqlite3_file *file, void *to, uint32_t n, int64_t at, struct err *e)
{
	int rc =
		file && file->pMethods ? file->pMethods->xRead(file, to, (int)n, at) : SQLITE_IOERR;

	if (rc == SQLITE_OK)
		return 0;
	if (rc == SQLITE_IOERR_DATA)
		return layer_error(e);
	return err_set(e, rc == SQLITE_IOERR_NOMEM ? ERR_NOMEM : ERR_IO,
		       "cannot read a page of a snapshot");
}

int frames_measure(struct frames *f, struct err *e)
{
	sqlite3_int64 bytes = 0;
	uint8_t size[2] = {0};

	if (f->last)
		return 0;
	int code = read_at(f->file, size, sizeof size, FILE_PAGE_SIZE_AT, e);
	f->page_bytes = page_bytes_of((uint32_t)size[0] << 8 | size[1]);
	if (code || !f->page_bytes || f->file->pMethods->xFileSize(f->file, &bytes) != SQLITE_OK)
		return code ? code : err_set(e, ERR_IO, "cannot read the size of a snapshot");
	f->pages = (uint32_t)(bytes / f->page_bytes);
	return 0;
}

static uint32_t region_of(uint32_t frame)
{
	return (frame + FIRST_WORDS - 1) / REGION_FRAMES;
}

READS_INDEX uint32_t frames_page_in(sqlite3_file *database, uint32_t frame)
{
	const uint32_t volatile *words = map(database, region_of(frame));

	return words ? words[(frame + FIRST_WORDS - 1) % REGION_FRAMES] : 0;
}

/* The region's newest frame with the page; 0: none. */
READS_INDEX static uint32_t find_frame(const struct frames *f, const uint32_t volatile *words,
				       uint32_t region, uint32_t page)
{
	const uint16_t volatile *slots = (const uint16_t volatile *)(words + REGION_FRAMES);
	uint32_t before = region ? region * REGION_FRAMES - FIRST_WORDS : 0, found = 0;

	words += region ? 0 : FIRST_WORDS;
	for (uint32_t i = 0; i < REGION_SLOTS; i++) {
		uint32_t number = slots[(page * HASH_FACTOR + i) % REGION_SLOTS],
			 frame = before + number;
		if (number == 0 || number > REGION_FRAMES)
			break;
		if (frame <= f->last && frame > found && words[number - 1] == page)
			found = frame;
	}
	return found;
}

int frames_read(const struct frames *f, uint32_t page, uint8_t *to, struct err *e)
{
	uint32_t frame = 0, region = f->last > f->in_file ? region_of(f->last) + 1 : 0;

	if (checksum_is_lock_page(f->page_bytes, page)) {
		memset(to, 0, f->page_bytes);
		return 0;
	}
	while (!frame && region-- > region_of(f->in_file + 1)) {
		const uint32_t volatile *words = map(f->file, region);
		if (!words)
			return err_set(e, ERR_IO, "cannot read the WAL index of a snapshot");
		frame = find_frame(f, words, region, page);
	}
	if (!frame)
		return read_at(f->file, to, f->page_bytes, (int64_t)(page - 1) * f->page_bytes, e);
	return read_at(f->wal, to, f->page_bytes, frames_offset(f, frame) + FRAME_HEADER_BYTES, e);
}
