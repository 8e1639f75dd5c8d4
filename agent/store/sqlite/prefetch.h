/* Lets a thread that would wait for the disk start the read and do other work meanwhile.
 *
 * SQLite reads one page at a time. In a database that is larger than memory, its only writer would
 * spend most of its time waiting, while the disk could serve many reads at once. So after
 * prefetch_begin(), the first read of a database page that is not in the system's cache fails with
 * SQLITE_BUSY, and the system is asked to fetch that page. The caller repeats its statement later.
 *
 * Invariant: at most one read is refused, so that SQLite's own cleanup is never disturbed. The
 * caller must roll back to a savepoint before anything else if the statement wrote, and must ignore
 * the statement's outcome whatever it is.
 *
 * It needs the VFS of vfs.h, and a file system with RWF_NOWAIT (preadv2(2)). Otherwise all reads
 * wait as usual.
 *
 * Threads: any; each has its own state.
 */
#ifndef DROVER_AGENT_STORE_SQLITE_PREFETCH_H
#define DROVER_AGENT_STORE_SQLITE_PREFETCH_H

#include <sqlite3.h>

/* Without `refuses`, all reads wait, and a miss is only noticed. */
void prefetch_begin(bool refuses);
enum prefetch_outcome {
	PREFETCH_CACHED, /* no read had to wait */
	PREFETCH_WAITED,
	PREFETCH_REFUSED,
};
enum prefetch_outcome prefetch_end(void);

/* While it is on, this thread's reads come from the disk, not from the system's cache. */
void prefetch_bypass_cache(bool on);

/* For vfs.c: takes over the system VFS's reads; and reads from a database with `methods`. */
void prefetch_install(sqlite3_vfs *system_vfs);
int prefetch_read(const sqlite3_io_methods *methods, sqlite3_file *f, void *to, int n,
		  sqlite3_int64 at);

#endif
