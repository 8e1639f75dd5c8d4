/* The command line, as people type it and as mount(8) calls a helper:
 *
 *   drover-mount NAME DIR [-c FILE] [--foreground] [-o OPTION,…]
 *   mount.drover NAME DIR [-sfnv] [-t TYPE] [-o OPTION,…]
 *
 * Options that mean something to mount(8) or systemd only (_netdev, nofail, x-…) are left out, the
 * kernel's are passed on. One that nobody knows is an error, unless -s asks to be lenient.
 *
 * Mounts are nosuid and nodev unless the administrator asks otherwise. mount(8) does not pass
 * "suid" and "dev" on, since they are its defaults, and libfuse's mount.fuse appends both whether
 * or not they were given. So what mount.fuse appends is ignored, and /etc/fstab says allow_suid,
 * allow_dev.
 */
#ifndef DROVER_CONSOLE_FS_MOUNT_ARGUMENTS_H
#define DROVER_CONSOLE_FS_MOUNT_ARGUMENTS_H

#include "common/config/conf.h"

struct mount_arguments {
	const char *name;
	const char *directory;
	char config[CONF_PATH_MAX]; /* "": as for other commands */
	char flags[256];	    /* for the kernel */
	bool foreground, all_users, own_user_only, pretend, remount;
	bool help, version;
};

/* ERR_INVALID: one line that says what is right. */
int arguments_parse(int argc, char **argv, struct mount_arguments *ret_arguments, struct err *e);

#endif
