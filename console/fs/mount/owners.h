/* Who may hold locks on an inode in this mount's session, so that a close knows what to release.
 *
 * An owner is the kernel's number for a process (POSIX locks) or for an open file description
 * (flock and OFD locks), together with the handle through which it asked. The kernel sends OFD
 * locks like POSIX locks, and never unlocks them: whatever is left when a handle is released is
 * such a lock.
 *
 * Threads: any, with the inode's lock.
 */
#ifndef DROVER_CONSOLE_FS_MOUNT_OWNERS_H
#define DROVER_CONSOLE_FS_MOUNT_OWNERS_H

#include "console/fs/mount/handle.h"

struct owner {
	struct owner *next;
	struct handle *handle;
	uint64_t number;
	bool flock;
	pid_t process;
	bool exclusive;	   /* it has taken an exclusive lock since it last held nothing */
	uint64_t from, to; /* a byte range that covers all its locks; both 0: it holds none */
};

/* Notes the owner of an FS_LOCK before that is sent. NULL: no memory. */
struct owner *owners_note(struct handle *h, const struct fs_op *lock, pid_t process);
/* The FS_LOCK has been carried out, or may have been. */
void owners_change(struct handle *h, const struct fs_op *lock);
/* The first that holds locks with this number and kind; NULL: none does. */
struct owner *owners_find(const struct inode *i, uint64_t number, bool flock);
/* Whether an unlock may end an exclusive lock. */
bool owners_had_exclusive(const struct inode *i, const struct fs_op *lock);
/* Removes the owners of a handle, up to the first whose locks must be released. false: none is
 * left. */
bool owners_take(struct handle *h, struct fs_op *ret_unlock);
/* Call it when the session that held the inode's locks has ended. Marks the handles that held locks
 * as having lost them. */
void owners_lose(struct inode *i);

#endif
