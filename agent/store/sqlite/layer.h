/* The VFS layer between SQLite and another VFS. It gives each page that is written a checksum
 * (checksum.h), checks each page that is read, and gathers the writes to a WAL (gather.h).
 *
 * Invariants:
 *   - Page 1, which a connection always reads first, says whether the file has checksums.
 *   - In such a file every page has a valid one, in the database and in its WAL. So does a page
 *     that SQLite has freed without ever writing it: the layer fills such holes.
 *   - A page from the WAL is checked against the number that the WAL's index has for its frame. A
 *     checkpoint copies it unchanged, so damage never gets a new checksum.
 *
 * A page that fails the check, that the disk cannot read, or that is missing at the end of a file
 * is damaged. The read then fails with SQLITE_IOERR_DATA, and the observer is told at once, even if
 * SQLite goes on to ignore the error. A crash or power failure causes no such page: SQLite reads
 * only frames that its recovery has accepted, which ends at one that fails the check, and a page
 * that a checkpoint has torn is still in the WAL.
 *
 * Not found here: a write that the disk has lost, which leaves an older valid page, and frames that
 * SQLite's recovery has dropped (wal_tail.h). Memory mapping is turned off.
 *
 * Threads: any; a file belongs to its connection's.
 */
#ifndef DROVER_AGENT_STORE_SQLITE_LAYER_H
#define DROVER_AGENT_STORE_SQLITE_LAYER_H

#include "agent/store/sqlite/checksum.h"
#include "common/err.h"

#include <sqlite3.h>

/* A URI parameter for the target of VACUUM INTO, whose page 1 is written last. */
#define LAYER_URI_CHECKSUMS "checksums"

/* Returns the name of the layer on top of the VFS `name` (NULL: the default), which must stay
 * registered for ever. NULL: there is no such VFS, or no memory. */
const char *layer_vfs(const char *name);

struct layer_damage {
	const char *path; /* of the database */
	/* REASON_DAMAGED. Its id is the page's number, or 0 if the finding is SQLite's. */
	const struct err *error;
};
typedef void layer_observer(void *ctx, const struct layer_damage *d);
/* Sets the observer of all files of that VFS. It is called on the reading thread, and is not told
 * of files that have been replaced or deleted. Call it before other threads use the VFS. */
void layer_observe(const char *name, layer_observer *observer, void *ctx);

/* The error for the last SQLITE_IOERR_DATA on this thread: ERR_CORRUPT with REASON_DAMAGED. */
int layer_error(struct err *e);
/* Counts these errors on this thread. */
uint64_t layer_damaged_pages(void);

/* The following take a database's or a WAL's handle of a connection that has read something. */

/* NULL: the file has no checksums. */
const struct checksum_file *layer_checksums(sqlite3_file *f);
/* Reads any bytes without checking them. Returns SQLite's code. */
int layer_read_unchecked(sqlite3_file *f, void *to, int n, sqlite3_int64 at);
/* Checks a page that was read like that, as any other read would. Returns 0 or layer_error(). */
int layer_check(sqlite3_file *f, uint32_t number, const uint8_t *page, struct err *e);
/* Reports a page that the caller has found damaged. Returns layer_error(). */
int layer_report_page(sqlite3_file *f, uint32_t number, struct err *e);
/* Reports other damage. It does nothing for a file that is not the layer's. */
void layer_report(sqlite3_file *f, const struct err *e);

#endif
