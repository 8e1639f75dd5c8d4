/* A file system that is already mounted on the directory: refusing a second mount, and -o remount.
 *
 * Neither needs the cluster or the process of the existing mount. Only the topmost mount on the
 * directory counts.
 */
#ifndef DROVER_CONSOLE_FS_MOUNT_MOUNTED_H
#define DROVER_CONSOLE_FS_MOUNT_MOUNTED_H

#include "console/fs/mount/arguments.h"

/* ERR_EXISTS: this file system is mounted there. */
int mounted_refuse(const struct mount_arguments *a, struct err *e);
/* Replaces the kernel's flags of the mount. As with mount(2), flags that are not given return to
 * their defaults. ERR_NOT_FOUND: this file system is not mounted there. */
int mounted_change(const struct mount_arguments *a, struct err *e);

#endif
