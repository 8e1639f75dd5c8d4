/* Reading: finds out where a file's bytes are, and answers the kernel with them.
 *
 * The cluster is asked for the pieces of LOAD_WINDOW_BYTES at a time. If a chunk is nowhere to be
 * found, others have changed the file since: the pieces are asked for once more.
 *
 * A read of appended bytes waits until they are saved, since only then is their position certain.
 * Map requests and saves never overlap, since the map might or might not include the saved bytes.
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

/* Starts a read; call it without the inode's lock. `direct`: the read bypasses the page cache, and
 * the kernel has not checked its range against the file's size. */
void load_start(fuse_req_t req, struct inode *i, uint64_t offset, size_t size, bool direct);
/* Without the inode's lock: waits for one byte and returns it, or -1. */
int load_byte(struct inode *i, uint64_t offset);
/* With the inode's lock: stores the reply to an FS_MAP of `length` bytes at offset `from`. */
void load_take_map(struct inode *i, const struct fs_reply *r, uint64_t from, uint64_t length);
/* With the inode's lock: requests a map if reads wait for one and no request is in flight. */
void load_proceed(struct inode *i, struct inode_waiter **ready);

#endif
