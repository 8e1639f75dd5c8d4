/* Reads the pages of the state that a connection's read transaction holds, without SQLite.
 *
 * The transaction keeps checkpoints from moving later pages into the file, and the WAL from
 * restarting while it is needed. Format: https://www.sqlite.org/walformat.html
 *
 * Threads: the connection's. Other connections may write and checkpoint at any time.
 */
#ifndef DROVER_AGENT_STORE_SQLITE_FRAMES_H
#define DROVER_AGENT_STORE_SQLITE_FRAMES_H

#include "common/err.h"

#include <sqlite3.h>
#include <stdint.h>

#define FRAMES_HEADER_WORDS 12
#define FILE_MAGIC "SQLite format 3" /* with its NUL */
#define WAL_HEADER_BYTES 32
/* A frame's header begins with the number of its page. */
#define FRAME_HEADER_BYTES 24
#define FRAME_SIZE_AT 4 /* of the file in pages, in a frame that ends a transaction; else 0 */
#define FRAME_SALTS_AT 8

struct frames {
	sqlite3_file *file, *wal; /* the connection's own handles */
	uint32_t header[FRAMES_HEADER_WORDS];
	uint32_t in_file, last; /* the frames after in_file, up to last, are only in the WAL */
	uint32_t page_bytes, pages;
	uint8_t salts[8];
};

/* Reads the position of the last commit. The connection must have read the file before. ERR_BUSY: a
 * commit is being recorded; try again.
 *
 * The result describes the read transaction only if there was no commit since that began: call it
 * before and after, and compare the results with frames_same(). */
int frames_locate(struct frames *f, sqlite3 *db, struct err *e);
bool frames_same(const struct frames *a, const struct frames *b);
/* The length of the WAL up to that commit. */
int64_t frames_wal_bytes(const struct frames *f);
/* Sets page_bytes and pages where the WAL is empty. Call it before frames_read(). */
int frames_measure(struct frames *f, struct err *e);
/* Reads a page, numbered from 1. ERR_CORRUPT: as layer_error(). */
int frames_read(const struct frames *f, uint32_t page, uint8_t *to, struct err *e);

/* Where a frame, numbered from 1, begins in the WAL. */
int64_t frames_offset(const struct frames *f, uint32_t frame);
/* The page that the WAL index of this database has for a frame; 0: the index cannot be read. */
uint32_t frames_page_in(sqlite3_file *database, uint32_t frame);

static inline uint32_t frames_big32(const uint8_t *p)
{
	return (uint32_t)p[0] << 24 | (uint32_t)p[1] << 16 | (uint32_t)p[2] << 8 | p[3];
}

#endif
