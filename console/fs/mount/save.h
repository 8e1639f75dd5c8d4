/* Saving: from the write of a program to the commit of the cluster.
 *
 * Written bytes go into the inode's current write buffer, `filling`. A buffer that is full is
 * stored on the nodes at once, while the program goes on writing. At close, fsync, or after a while
 * (ticker.h), everything unsaved of a file goes to the cluster in one request: that it exists, what
 * was written (the bytes themselves if the file is small, otherwise the pieces of the chunks), its
 * attributes. An inode has one such request at a time; what is changed meanwhile is in the next.
 *
 * Appends are sent in order and without a position, and a write is never divided between requests.
 * The client repeats a request under its first number, so the cluster applies it once.
 *
 * When something cannot be saved, all unsaved changes of the inode are dropped, programs are told
 * (handle.h), and what they read is again what the cluster has.
 *
 * Threads: any. Functions that take `ready` want the inode's lock held; the caller passes the list
 * to inode_tell after unlocking it.
 */
#ifndef DROVER_CONSOLE_FS_MOUNT_SAVE_H
#define DROVER_CONSOLE_FS_MOUNT_SAVE_H

#include "console/fs/mount/inode.h"

/* Closes the buffer `filling` to further writes, and begins to store it on the nodes. */
void save_seal(struct inode *i, struct inode_waiter **ready);
/* Tells the cluster of a new file, without its contents. */
void save_make(struct inode *i, struct inode_waiter **ready);
/* Begins to save what is unsaved now. */
void save_begin_all(struct inode *i, struct inode_waiter **ready);
/* Calls w->done when what is unsaved now is saved, or has failed. */
void save_wait(struct inode *i, struct inode_waiter *w, struct inode_waiter **ready);
/* Sends the next request, if one is wanted and no other is on its way. */
void save_proceed(struct inode *i, struct inode_waiter **ready);
/* Drops the unsaved changes if they are from a session before this one, since they cannot be saved.
 */
void save_check_session(struct inode *i, uint64_t session, struct inode_waiter **ready);

/* These wait, without the inode's lock. */

/* An errno if it failed. */
int save_now(struct inode *i);
/* Returns the cluster's inode number for the file. A deferred creation is saved first. */
uint64_t save_id(struct mount *m, uint64_t ino);
/* Files that are being created (as dirs_find_making selects them) exist on the cluster after
 * this. An error will be told at their close. */
void save_names(struct mount *m, uint64_t parent, const char *name);

#endif
