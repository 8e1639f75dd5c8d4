/* Reading: finds out where a file's bytes are, and answers the kernel with them.
 *
 * The cluster is asked for the pieces of LOAD_WINDOW_BYTES at a time. If a chunk is nowhere to be
 * found, others have changed the file since: the pieces are asked for once more.
 *
 * A read of appended bytes waits until they are saved, since only then is their position certain.
 * Requests for a map and saves take turns: a map from during a save might or might not include it.
 *
 * Only CONTENT_LOADS_MAX parts of chunks are under way at a time (console/fs/content_state.h);
 * those that wait behind them take no memory yet.
 *
 * Threads: any. The answer comes on a thread of the network.
 */
#ifndef DROVER_CONSOLE_FS_MOUNT_LOAD_H
#define DROVER_CONSOLE_FS_MOUNT_LOAD_H

#include "console/fs/mount/inode.h"

#define LOAD_WINDOW_BYTES (UINT64_C(256) << 20)

/* Without the inode's lock. `direct`: it bypasses the page cache, and the kernel has not compared
 * it with the size. */
void load_start(fuse_req_t req, struct inode *i, uint64_t offset, size_t size, bool direct);
/* Without it too: waits for one byte and returns it, or -1. */
int load_byte(struct inode *i, uint64_t offset);
/* With it: what the cluster has answered to FS_MAP, about `length` bytes from `from` on. */
void load_take_map(struct inode *i, const struct fs_reply *r, uint64_t from, uint64_t length);
/* With it: asks for a map if reads wait for one, and no other request is on its way. */
void load_proceed(struct inode *i, struct inode_waiter **ready);

#endif
