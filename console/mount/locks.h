/* Locks of flock(2) and fcntl(2), which the cluster keeps for this session.
 *
 * Who has to wait asks again and again, at first every LOCKS_RETRY_MS, and at once when this mount
 * has given a lock of the same file back; a signal ends the wait. Once a lock is had, what the
 * kernel remembers of the file is dropped if others have changed it, and before one is given back
 * everything unsaved is saved: so programs on several hosts can share a file under locks.
 *
 * Threads: any. Waiting locks are retried by a thread of their own.
 */
#ifndef DROVER_CONSOLE_MOUNT_LOCKS_H
#define DROVER_CONSOLE_MOUNT_LOCKS_H

#include "console/mount/inode.h"

#define LOCKS_RETRY_MS 5
#define LOCKS_RETRY_MAX_MS 100

int locks_start(struct mount *m, struct err *e);

/* The owner has closed the file: gives its locks back, then calls `then`; at once if there are
 * none. */
void locks_release(struct inode *i, uint64_t owner, bool flock, void (*then)(void *ctx), void *ctx);

void locks_operations(struct fuse_lowlevel_ops *ops);

#endif
