#include "agent/store/sqlite/gather.h"

#include "agent/store/sqlite/frames.h"

#include <stdlib.h>
#include <string.h>

/* For larger blocks malloc() would call the system each time. */
#define GATHERED_BYTES (64u << 10)
#define BLOCK_BYTES 4096u

void gather_done(struct write_gather *g)
{
	free(g->bytes);
	g->bytes = NULL;
	g->n = 0;
}

int gather_flush(struct write_gather *g, sqlite3_file *wal)
{
	int rc = SQLITE_OK;

	if (g->n) {
		size_t padding = (size_t)-g->end % BLOCK_BYTES;
		memset(g->bytes + g->n, 0, padding);
		rc = wal->pMethods->xWrite(wal, g->bytes, (int)(g->n + padding),
					   g->end - (sqlite3_int64)g->n);
	}
	if (rc)
		g->end = 0;
	gather_done(g);
	return rc;
}

int gather_before_read(struct write_gather *g, sqlite3_file *wal)
{
	int rc = gather_flush(g, wal);

	g->end = 0; /* SQLite may read in order to correct data in place */
	return rc;
}

/* Writes without collecting. A frame header written like this must be followed by its page in the
 * same way; or by no page, when SQLite corrects checksums. */
static int write_through(struct write_gather *g, sqlite3_file *wal, const void *from, int n,
			 sqlite3_int64 at)
{
	int rc = gather_flush(g, wal);

	if (!rc)
		rc = wal->pMethods->xWrite(wal, from, n, at);
	g->end = rc || n == FRAME_HEADER_BYTES ? 0 : at + n;
	g->commits = false;
	return rc;
}

/* The frame header of a commit's last page contains the database's size. */
static bool ends_commit(const void *header)
{
	static const uint8_t none[4];

	return memcmp((const uint8_t *)header + FRAME_SIZE_AT, none, sizeof none) != 0;
}

int gather_write(struct write_gather *g, sqlite3_file *wal, const void *from, int n,
		 sqlite3_int64 at)
{
	bool last = g->commits;
	int rc = SQLITE_OK;

	if (!g->end || at != g->end || (size_t)n > GATHERED_BYTES)
		return write_through(g, wal, from, n, at);
	if (g->n + (size_t)n > GATHERED_BYTES)
		rc = gather_flush(g, wal);
	if (rc)
		return rc;
	if (!g->bytes && !(g->bytes = malloc(GATHERED_BYTES + BLOCK_BYTES)))
		return write_through(g, wal, from, n, at);
	memcpy(g->bytes + g->n, from, (size_t)n);
	g->n += (size_t)n;
	g->end += n;
	g->commits = n == FRAME_HEADER_BYTES && ends_commit(from);
	return last ? gather_flush(g, wal) : SQLITE_OK;
}
