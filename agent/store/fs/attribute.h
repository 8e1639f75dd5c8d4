/* Inode attributes and extended attributes.
 *
 * The client's kernel checks permissions. FS_SET of an owner or group clears setuid, and setgid if
 * the file is group-executable, unless it also sets the mode.
 *
 * Threads and errors as in fsdb.h. */
#ifndef DROVER_AGENT_STORE_FS_ATTRIBUTE_H
#define DROVER_AGENT_STORE_FS_ATTRIBUTE_H

#include "agent/store/fs/fsdb.h"

/* FS_SET, FS_XATTR_GET, FS_XATTR_LIST, FS_XATTR_SET, FS_XATTR_DROP. */
int attribute_set(struct fsdb_work *w, const struct fs_op *op, struct fs_reply *reply);
int attribute_x_get(struct fsdb_work *w, const struct fs_op *op, struct fs_reply *reply);
int attribute_x_list(struct fsdb_work *w, const struct fs_op *op, struct fs_reply *reply);
int attribute_x_set(struct fsdb_work *w, const struct fs_op *op, struct fs_reply *reply);
int attribute_x_drop(struct fsdb_work *w, const struct fs_op *op, struct fs_reply *reply);

#endif
