/* Creating regular files: open with O_CREAT or O_TMPFILE.
 *
 * The kernel has just been told that the name is missing, and checks no permission of the file that
 * it gets. If another host has created the name meanwhile, that check and O_TRUNC are up to us.
 *
 * A file is normally created on the cluster before open returns. A thread that creates one file
 * after the other (lookup.h) gets its file at once, and the cluster hears of it with the contents,
 * which halves the commits. That is limited to opens that would give an empty file anyway (O_TRUNC
 * without O_EXCL), by root or by the owner of a directory in which not everybody can create files.
 *
 * Threads: those of session.h; create_may_open: any.
 */
#ifndef DROVER_CONSOLE_FS_MOUNT_CREATE_H
#define DROVER_CONSOLE_FS_MOUNT_CREATE_H

#include "console/fs/mount/inode.h"

/* A create with the name "/" is O_TMPFILE (compat.h). */
void create_operations(struct fuse_lowlevel_ops *ops);

/* Whether the kernel would certainly allow this open. Supplementary groups and capabilities are not
 * known here, so it may allow more. */
bool create_may_open(const struct opener *who, const struct fs_attr *attr);

#endif
