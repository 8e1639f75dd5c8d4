/* Combines SQLite's small writes to a WAL into a few large ones.
 *
 * SQLite writes each page of a commit with two calls, and these calls are most of the cost of a
 * small commit. They are collected here, and written when the commit's last page arrives. SQLite
 * announces a commit to readers only after that, so they never miss data that is not in the file
 * yet. A failed write is reported by a later call, at the latest by the one for the commit's last
 * page.
 *
 * A write is filled with zeros to the end of its last block. Otherwise the kernel would first read
 * that block when a WAL is reused, and the commit would wait for the disk. Only appended frames are
 * collected, so nothing valid follows them.
 *
 * Files: https://www.sqlite.org/fileformat2.html#walformat
 *
 * All functions return SQLite's codes. Threads: that of the WAL's connection.
 */
#ifndef DROVER_AGENT_STORE_SQLITE_GATHER_H
#define DROVER_AGENT_STORE_SQLITE_GATHER_H

#include <sqlite3.h>
#include <stddef.h>
#include <stdint.h>

/* Initially all zero. */
struct write_gather {
	/* End of the last written page: writes that continue there are collected; 0: none are. */
	sqlite3_int64 end;
	uint8_t *bytes; /* collected bytes before `end`, not written yet; NULL: none */
	size_t n;
	bool commits; /* the last frame header belongs to a commit's last page, which comes next */
};

int gather_write(struct write_gather *g, sqlite3_file *wal, const void *from, int n,
		 sqlite3_int64 at);
/* Call one of these before any other operation on the file. */
int gather_flush(struct write_gather *g, sqlite3_file *wal);
int gather_before_read(struct write_gather *g, sqlite3_file *wal);
/* Data that is still collected when the file is closed belongs to no commit. */
void gather_done(struct write_gather *g);

#endif
