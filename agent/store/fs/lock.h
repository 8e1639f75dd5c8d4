/* Advisory locks of flock(2) and fcntl(2), which are independent of each other.
 *
 * An owner is a session and a number that the session chose. An owner's locks never overlap: a new
 * one replaces what it covers, and merges with adjacent ones of its kind. The inode need not exist,
 * since a removed file can still be open.
 *
 * Nothing blocks here; clients retry. To detect deadlocks, they record what they are waiting for. A
 * wait is a row of fs_lock whose `flock` is 2 or more (waits with the same start need different
 * keys). It ends when the lock is granted, when the client withdraws it, or with the session. The
 * search follows at most 1,000 waits, and does not find a cycle beyond them.
 *
 * Threads and errors as in fsdb.h. */
#ifndef DROVER_AGENT_STORE_FS_LOCK_H
#define DROVER_AGENT_STORE_FS_LOCK_H

#include "agent/store/fs/fsdb.h"

/* FS_LOCK_TEST, FS_LOCK_FIND, FS_LOCK, FS_LOCK_WAIT. */
int lock_test(struct fsdb_work *w, const struct fs_op *op, struct fs_reply *reply);
int lock_find(struct fsdb_work *w, const struct fs_op *op, struct fs_reply *reply);
int lock_change(struct fsdb_work *w, const struct fs_op *op, struct fs_reply *reply);
int lock_wait(struct fsdb_work *w, const struct fs_op *op, struct fs_reply *reply);

#endif
