/* Locks of flock(2) and fcntl(2), which the cluster keeps for this session.
 *
 * A file's changes are saved before a lock is taken or released. Once a lock is granted, the
 * kernel's cached pages are dropped if others have changed the file. So programs on several hosts
 * can share a file under locks.
 *
 * A blocked request is retried, at first every LOCKS_RETRY_MS, and at once when this mount has
 * released a lock of the same file; a signal ends the wait. The kernel reports the last close of a
 * file only after close has returned, so even a request that does not wait is tried twice.
 *
 * When the session ends, the cluster gives its locks to others. From then on a handle that held one
 * gives EIO, and so does every handle that was open for writing on that file.
 *
 * The release at a close is repeated until the cluster has answered. Other requests for locks of
 * that file wait for it, so that it cannot release a later lock.
 *
 * Threads: any. Waiting locks are retried by a thread of their own.
 */
#ifndef DROVER_CONSOLE_FS_MOUNT_LOCKS_H
#define DROVER_CONSOLE_FS_MOUNT_LOCKS_H

#include "console/fs/mount/handle.h"

#define LOCKS_RETRY_MS 5
#define LOCKS_RETRY_MAX_MS 100

int locks_start(struct mount *m, struct err *e);
void locks_operations(struct fuse_lowlevel_ops *ops);
/* locks_test.c: F_GETLK. */
void locks_test_operations(struct fuse_lowlevel_ops *ops);

/* A process has closed a descriptor: releases its POSIX locks, then calls `then`; at once if there
 * are none. */
void locks_close(struct handle *h, uint64_t owner, void (*then)(void *ctx), void *ctx);
/* The handle ends: begins to release its flock and OFD locks. */
void locks_release(struct handle *h);

/* EIO if the handle has lost a lock. `session` is the current one; with 0 it is looked up if the
 * file has locks, which may wait for the cluster. */
int locks_check(struct handle *h, uint64_t session);
/* Notes the loss of the locks and unsaved changes of an inode, or of all, if they are from an
 * earlier session. */
void locks_check_inode(struct inode *i, uint64_t session);
void locks_check_all(struct mount *m, uint64_t session);

#endif
