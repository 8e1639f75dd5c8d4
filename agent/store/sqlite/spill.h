/* SQLite's temporary files: sorted runs, the tables behind DISTINCT, GROUP BY, UNION and
 * subqueries, and the old pages that a savepoint keeps.
 *
 * A file stays in memory while it is smaller than SPILL_MEMORY_BYTES and its statement has used
 * less than a quarter of its memory limit. Further blocks go into a file without a name in the
 * node's data directory, so nothing is left after a crash.
 *
 * If the disk fails or has less than SPILL_RESERVE_BYTES free, blocks stay in memory instead. A
 * client's statement then ends with an error of its own (meter.h). The store's own work, such as
 * applying the log, goes on.
 *
 * Interface: https://www.sqlite.org/c3ref/io_methods.html
 *
 * Threads: a file is its connection's.
 */
#ifndef DROVER_AGENT_STORE_SQLITE_SPILL_H
#define DROVER_AGENT_STORE_SQLITE_SPILL_H

#include <sqlite3.h>
#include <stddef.h>

#define SPILL_MEMORY_BYTES (64 << 20)
#define SPILL_RESERVE_BYTES (128 << 20)

/* Call it before connections are opened. `dir` is borrowed for the life of the process. Without it,
 * connections keep all temporary data in memory. */
void spill_into(const char *dir);
bool spill_is_on(void);

/* May a temporary file or table that has this much in memory take more? */
bool spill_fits_in_memory(size_t held_bytes);

/* For a VFS's xOpen. Its files must have at least spill_file_bytes(). */
void spill_open(sqlite3_file *file);
size_t spill_file_bytes(void);

/* File methods for a private file that need not be durable. */
int private_file_ignore(sqlite3_file *file, int argument); /* syncs and locks */
int private_file_is_reserved(sqlite3_file *file, int *ret_reserved);
int private_file_control(sqlite3_file *file, int operation, void *argument);
int private_file_property(sqlite3_file *file);

#endif
