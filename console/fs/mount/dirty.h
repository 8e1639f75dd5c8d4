/* Turns the unsaved extents of a file into the operation that saves them (save.h).
 *
 * Threads: any, with the inode's lock.
 */
#ifndef DROVER_CONSOLE_FS_MOUNT_DIRTY_H
#define DROVER_CONSOLE_FS_MOUNT_DIRTY_H

#include "console/fs/mount/inode.h"

/* Extents on their way to the cluster, which are EXTENT_SAVING. */
struct dirty {
	struct fs_op op; /* verb, flags and data; verb 0: nothing was written */
	struct buf data;
	uint64_t end; /* of the last extent */
	/* The chunks that `op` refers to. They must not be released while it is in flight. */
	struct bunch **bunches;
	size_t bunches_n;
};

void dirty_init(struct dirty *d);
/* `named`: the cluster has carried out the operation, so the metadata now refer to its chunks. */
void dirty_done(struct dirty *d, bool named);

/* Takes all unsaved bytes, if they can go into the metadata. */
bool dirty_take_bytes(struct dirty *d, struct inode *i);
/* Takes the unsaved extents whose chunks are stored on the nodes. EAGAIN: some that this save must
 * include (i->wanted) are not stored yet. ENOMEM. */
int dirty_take_pieces(struct dirty *d, struct inode *i);

#endif
