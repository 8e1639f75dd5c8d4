/* The thread that notices what no request of a program would: that the session has ended while
 * locks were held, and that a rolling upgrade of the cluster is complete.
 */
#ifndef DROVER_CONSOLE_FS_MOUNT_WATCH_H
#define DROVER_CONSOLE_FS_MOUNT_WATCH_H

#include "console/fs/mount/mount.h"

/* Starts the thread. If the cluster is already upgraded, sets m->upgraded before it returns. */
int watch_start(struct mount *m, struct err *e);

#endif
