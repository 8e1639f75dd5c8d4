/* The VFS that drover's agents use: the system's own, with exact reports of a full disk, a count of
 * open files, a way to simulate a full disk, and a guard against SQLite's WAL-reset bug.
 *
 * The system's VFS loses the cause of a failure when the WAL's index cannot grow, when a quota or
 * file size limit is reached, and when a file cannot be created. This VFS reports each of these as
 * SQLITE_FULL (see errors.h).
 *
 * The files are the system VFS's own, with its locks and its shared memory, so other programs may
 * open the same databases. Reads of databases pass through prefetch.h.
 *
 * Temporary files are those of spill.h. Waits for all others are measured (common/disk_wait.h),
 * also those for locks, which block on a hung network or FUSE mount.
 *
 * It counts the files that SQLite has open, so that owners of idle connections can close some
 * before the process runs out of file descriptors.
 *
 * The WAL-reset bug (https://sqlite.org/wal.html#walresetbug, in 3.7.0 to 3.51.2) loses committed
 * transactions. A checkpoint reads the header of the WAL's index, a writer then resets the WAL, and
 * the checkpoint records the old length as the number of frames copied, so the new frames are never
 * read or copied. Upstream compares the salt again before copying. This VFS rules the interleaving
 * out instead: a checkpoint holds the checkpoint lock from before it reads the header until it is
 * done, and here a writer must hold the same lock to reset the WAL. If it cannot get the lock, it
 * appends to the WAL, as it does when readers prevent a reset. The lock is SQLite's own, so this
 * also covers checkpoints by other programs. Every connection that writes a WAL database while
 * another may checkpoint it must use this VFS.
 *
 * Threads: any.
 */
#ifndef DROVER_AGENT_STORE_SQLITE_VFS_H
#define DROVER_AGENT_STORE_SQLITE_VFS_H

#include <stddef.h>

#define STORE_VFS_NAME "drover"

/* Called before a file is created or grows. true: simulate a full disk. NULL: never. */
typedef bool store_vfs_full(void);

/* Registers the VFS with SQLite, whose default VFS stays the same. Returns STORE_VFS_NAME, or NULL
 * if SQLite cannot start. May be called again. */
const char *store_vfs(store_vfs_full *full);

/* Further simulated faults. */
struct store_vfs_faults {
	void (*hang)(void); /* called before each operation */
	/* For a database that `may_lose_writes` when it is opened, `loses_write` is called before
	 * each write. true: skip it. */
	bool (*may_lose_writes)(const char *path);
	bool (*loses_write)(void);
};
/* Call it before any file is opened. `injected` must last. */
void store_vfs_inject(const struct store_vfs_faults *injected);

/* How many files databases may have open before store_vfs_crowded() is true; 0 (the initial value):
 * no limit. */
void store_vfs_files_max(unsigned max);
/* Whether the limit is reached: before opening a database, close an idle one. */
bool store_vfs_crowded(void);

/* Makes this thread sync its writes every `bytes` bytes. 0 (the initial value): only when SQLite
 * asks for a sync. `between`, unless it is NULL, is called after each of these syncs. */
void store_vfs_sync_every(size_t bytes, void (*between)(void *ctx), void *ctx);

#endif
