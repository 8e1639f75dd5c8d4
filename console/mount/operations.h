/* The kernel's requests, by the file that answers them, and open files.
 *
 * Each function fills in its part of the table that libfuse calls. Threads: those of session.h.
 */
#ifndef DROVER_CONSOLE_MOUNT_OPERATIONS_H
#define DROVER_CONSOLE_MOUNT_OPERATIONS_H

#include "console/mount/inode.h"

void names_operations(struct fuse_lowlevel_ops *ops);
void files_operations(struct fuse_lowlevel_ops *ops);
void attributes_operations(struct fuse_lowlevel_ops *ops);
void listing_operations(struct fuse_lowlevel_ops *ops);

/* Names that are being made in a folder, or the one of them, exist on the cluster after this. An
 * error will be told at their close. */
void names_settle_folder(struct mount *m, uint64_t parent, const char *name);

/* Takes over a reference to the inode; h->flags is set. Fills in what the kernel is told. */
void handle_open(struct handle *h, struct inode *take_inode, struct fuse_file_info *ret_file);
void handle_close(struct handle *take_handle);
/* The cluster need not keep a removed file for this session any longer. */
void handle_release_removed(struct mount *m, uint64_t id);

#endif
