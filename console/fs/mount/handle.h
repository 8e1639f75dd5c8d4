/* Open files: one handle for each open file description of the kernel.
 *
 * A handle with O_APPEND bypasses the page cache, which would put the bytes where the kernel sees
 * the end of the file, and would split a write at a page boundary.
 *
 * When unsaved changes are lost, every handle that is open for writing is told: by its next write
 * and its next fsync, once each, and by every close.
 *
 * Threads: any; the inode's lock guards what changes.
 */
#ifndef DROVER_CONSOLE_FS_MOUNT_HANDLE_H
#define DROVER_CONSOLE_FS_MOUNT_HANDLE_H

#include "console/fs/mount/inode.h"

struct handle {
	struct inode *inode;
	int flags;
	bool direct;   /* it bypasses the page cache */
	bool dropping; /* the kernel may not have dropped the old pages at its open yet */
	/* The count of failed saves (inode.errors) at the open, and when a write and an fsync last
	 * returned. */
	uint32_t errors_begin, errors_written, errors_synced;
	uint32_t locks_lost; /* inode.locks_lost at the open */
	bool lost_lock;	     /* it held a lock when the session ended (locks.h) */
};

/* Answers an open, or with `entry` a create. The inode's attributes are current. */
void handle_open(fuse_req_t req, struct inode *i, int flags, const struct fuse_entry_param *entry);
void handle_close(struct handle *take_handle);
/* The handle of a request; NULL: it has none. */
struct handle *handle_of(const struct fuse_file_info *fi);
bool handle_writes(int flags);
/* The cluster need not keep a removed file for this session any longer. */
void handle_release_held(struct mount *m, uint64_t id);

#endif
