/* Two features of the kernel that libfuse 3.14 does not pass on: O_TMPFILE, and shared mappings of
 * descriptors that bypass the page cache (Linux 6.6).
 *
 * Threads: those of session.h.
 */
#ifndef DROVER_CONSOLE_FS_MOUNT_COMPAT_H
#define DROVER_CONSOLE_FS_MOUNT_COMPAT_H

#include "console/fs/mount/mount.h"

/* After mounting, and before the first request is read. */
void compat_start(struct fuse_session *fuse);
/* The request for O_TMPFILE has the layout of a create, and becomes one; its name is "/". */
void compat_adapt_request(struct fuse_buf *request);

#endif
