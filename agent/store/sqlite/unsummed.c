#include "agent/store/sqlite/unsummed.h"

#include "agent/store/sqlite/frames.h"

#include <endian.h>
#include <stdlib.h>
#include <string.h>

#define SALTS_BYTES 8
#define SUM_BYTES 8
#define FRAME_SUM_AT 16
/* In the WAL's header: */
#define BYTE_ORDER_AT 3 /* the lowest bit: big-endian */
#define PAGE_SIZE_AT 8
#define SALTS_AT 16
#define SUM_AT 24

bool unsummed_note(struct unsummed *u, const void *header, sqlite3_int64 at)
{
	static const uint8_t none[SALTS_BYTES];
	bool has_salts = memcmp((const uint8_t *)header + FRAME_SALTS_AT, none, sizeof none) != 0;

	if (has_salts)
		*u = (struct unsummed){0};
	else
		*u = (struct unsummed){u->first && u->first < at ? u->first : at, at};
	return has_salts;
}

bool unsummed_is_due(const struct unsummed *u, int n, sqlite3_int64 at)
{
	return u->first && n == SUM_BYTES && at > u->first;
}

/* `sum` is in the stored form. */
static void add_to_sum(uint8_t sum[SUM_BYTES], const uint8_t *bytes, size_t n, bool big_endian)
{
	uint32_t s[2] = {frames_big32(sum), frames_big32(sum + 4)}, words[2];

	for (size_t i = 0; i < n; i += sizeof words) {
		memcpy(words, bytes + i, sizeof words);
		s[0] += (big_endian ? be32toh(words[0]) : le32toh(words[0])) + s[1];
		s[1] += (big_endian ? be32toh(words[1]) : le32toh(words[1])) + s[0];
	}
	s[0] = htobe32(s[0]);
	s[1] = htobe32(s[1]);
	memcpy(sum, s, SUM_BYTES);
}

int unsummed_read(struct unsummed *u, sqlite3_file *wal, void *to, sqlite3_int64 at)
{
	uint8_t header[WAL_HEADER_BYTES];
	int rc = wal->pMethods->xRead(wal, header, sizeof header, 0);

	if (rc)
		return rc;
	bool big_endian = header[BYTE_ORDER_AT] & 1;
	uint32_t page_bytes = frames_big32(header + PAGE_SIZE_AT);
	int frame_bytes = FRAME_HEADER_BYTES + (int)page_bytes;
	uint8_t *frame = malloc((size_t)frame_bytes);
	if (!frame)
		return SQLITE_IOERR_NOMEM;
	rc = wal->pMethods->xRead(
		wal, to, SUM_BYTES,
		u->first == WAL_HEADER_BYTES ? SUM_AT : u->first - frame_bytes + FRAME_SUM_AT);
	for (sqlite3_int64 next = u->first; !rc && next < at && next <= u->last;
	     next += frame_bytes) {
		rc = wal->pMethods->xRead(wal, frame, frame_bytes, next);
		add_to_sum(to, frame, FRAME_SALTS_AT, big_endian);
		add_to_sum(to, frame + FRAME_HEADER_BYTES, page_bytes, big_endian);
		memcpy(frame + FRAME_SALTS_AT, header + SALTS_AT, SALTS_BYTES);
		memcpy(frame + FRAME_SUM_AT, to, SUM_BYTES);
		if (!rc)
			rc = wal->pMethods->xWrite(wal, frame, FRAME_HEADER_BYTES, next);
	}
	free(frame);
	*u = (struct unsummed){0};
	return rc;
}
