/* Takes what programs write, into memory (save.h goes on from there).
 *
 * An append of up to one request of the kernel, about 1 MiB, stays in one piece.
 *
 * Threads: those of session.h.
 */
#ifndef DROVER_CONSOLE_FS_MOUNT_WRITE_H
#define DROVER_CONSOLE_FS_MOUNT_WRITE_H

#include "console/fs/mount/inode.h"

/* A file is saved at once each time that writes have added more than this many extents. */
#define WRITE_SCATTERED_MAX 1024

void write_operations(struct fuse_lowlevel_ops *ops);

#endif
