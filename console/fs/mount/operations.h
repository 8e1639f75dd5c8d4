/* The kernel's requests, by the file that answers them.
 *
 * Each function fills in its part of the table that libfuse calls. Threads: those of session.h.
 */
#ifndef DROVER_CONSOLE_FS_MOUNT_OPERATIONS_H
#define DROVER_CONSOLE_FS_MOUNT_OPERATIONS_H

#include "console/fs/mount/mount.h"

void names_operations(struct fuse_lowlevel_ops *ops);
void files_operations(struct fuse_lowlevel_ops *ops);
void attributes_operations(struct fuse_lowlevel_ops *ops);
void listing_operations(struct fuse_lowlevel_ops *ops);
void space_operations(struct fuse_lowlevel_ops *ops);

#endif
