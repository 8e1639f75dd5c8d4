/* Fills in the checksums of WAL frames that SQLite forgets before version 3.50.2.
 *
 * Once a transaction has overwritten one of its own frames, SQLite writes frames without salts and
 * checksums. At the commit it computes them, from the overwritten frame on. After a rollback to a
 * savepoint before that frame it still begins there, and so leaves out the frames in between.
 * Readers do not notice, but recovery after a crash would drop every commit from there on.
 *
 * SQLite begins by reading the checksum of the preceding frame. That read first completes the
 * frames that would be left out. Format: https://www.sqlite.org/fileformat2.html#walformat
 *
 * Threads: the connection's.
 */
#ifndef DROVER_AGENT_STORE_SQLITE_UNSUMMED_H
#define DROVER_AGENT_STORE_SQLITE_UNSUMMED_H

#include <sqlite3.h>

/* The offsets of the first and the last frame without a checksum. All zeros: there is none. */
struct unsummed {
	sqlite3_int64 first, last;
};

/* Call it with each frame header that SQLite writes. Returns whether it has salts. */
bool unsummed_note(struct unsummed *u, const void *header, sqlite3_int64 at);
/* Whether this read of the WAL shows that SQLite is about to skip frames without checksums. */
bool unsummed_is_due(const struct unsummed *u, int n, sqlite3_int64 at);
/* Completes those frames, then does the read. No writes may be buffered. Returns SQLite's code. */
int unsummed_read(struct unsummed *u, sqlite3_file *wal, void *to, sqlite3_int64 at);

#endif
