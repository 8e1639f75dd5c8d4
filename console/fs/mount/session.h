/* The mount itself: the connection to the kernel, the threads that serve it, and its end.
 *
 * The end comes when somebody unmounts the directory, or with SIGTERM, SIGINT or SIGHUP, which
 * unmount it. What is unsaved then is saved, as long as that takes at most SESSION_LAST_MS; whether
 * the cluster answers or not, the process ends.
 *
 * Threads: the main one, which must have blocked all signals before any other was started.
 */
#ifndef DROVER_CONSOLE_FS_MOUNT_SESSION_H
#define DROVER_CONSOLE_FS_MOUNT_SESSION_H

#include "console/fs/mount/mount.h"

#define SESSION_THREADS 8
#define SESSION_LAST_MS 10000

struct session_options {
	const char *name; /* of the file system */
	const char *directory;
	const char *flags; /* for the kernel: "ro,nosuid"; "": none */
	bool all_users;
};

/* Mounts, and returns once the directory can be used. */
int session_begin(struct mount *m, const struct session_options *o, struct err *e);
/* Serves the kernel until the end. */
void session_serve(struct mount *m);

#endif
