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
#include <stdbool.h>
#include <stdint.h>

#define FRAMES_HEADER_WORDS 12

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
/* Reads a page, numbered from 1. */
int frames_read(const struct frames *f, uint32_t page, uint8_t *to, struct err *e);

#endif
