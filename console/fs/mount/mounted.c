#include "console/fs/mount/mounted.h"

#include <errno.h>
#include <mntent.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mount.h>

/* Also returns the options of the mount. */
static bool find(const struct mount_arguments *a, char *ret_options, size_t size)
{
	char *full = realpath(a->directory, NULL);
	FILE *table = setmntent("/proc/self/mounts", "r");
	const struct mntent *m;
	bool found = false;

	while (table && (m = getmntent(table))) {
		if (strcmp(m->mnt_dir, full ? full : a->directory) != 0)
			continue;
		found = !strcmp(m->mnt_type, "fuse.drover") && !strcmp(m->mnt_fsname, a->name);
		snprintf(ret_options, size, "%s", m->mnt_opts);
	}
	if (table)
		endmntent(table);
	free(full);
	return found;
}

int mounted_refuse(const struct mount_arguments *a, struct err *e)
{
	char options[512];

	if (!find(a, options, sizeof options))
		return 0;
	return err_set(e, ERR_EXISTS,
		       "%s is already mounted on %s; unmount it first, or change its options with "
		       "-o remount",
		       a->name, a->directory);
}

static unsigned long kernel_flags(const struct mount_arguments *a)
{
	static const struct {
		const char *name;
		unsigned long set, clear;
	} known[] = {
		{"ro", MS_RDONLY, 0},	     {"rw", 0, MS_RDONLY},
		{"nosuid", MS_NOSUID, 0},    {"suid", 0, MS_NOSUID},
		{"nodev", MS_NODEV, 0},	     {"dev", 0, MS_NODEV},
		{"noexec", MS_NOEXEC, 0},    {"exec", 0, MS_NOEXEC},
		{"sync", MS_SYNCHRONOUS, 0}, {"async", 0, MS_SYNCHRONOUS},
		{"noatime", MS_NOATIME, 0},  {"nodiratime", MS_NODIRATIME, 0},
	};
	unsigned long flags = MS_NOSUID | MS_NODEV | MS_RELATIME;
	char copy[sizeof a->flags], *rest = strcpy(copy, a->flags);
	const char *option;

	while ((option = strsep(&rest, ",")))
		for (size_t i = 0; i < sizeof known / sizeof *known; i++)
			if (strcmp(option, known[i].name) == 0)
				flags = (flags | known[i].set) & ~known[i].clear;
	return flags;
}

int mounted_change(const struct mount_arguments *a, struct err *e)
{
	char options[512];

	if (!find(a, options, sizeof options))
		return err_set(e, ERR_NOT_FOUND, "cannot remount: %s is not mounted on %s", a->name,
			       a->directory);
	if ((strstr(options, "allow_other") ? a->own_user_only : a->all_users) ||
	    (strstr(a->flags, "dirsync") && !strstr(options, "dirsync")))
		return err_set(e, ERR_INVALID,
			       "a remount cannot change allow_other, own_user or dirsync; unmount "
			       "%s and mount it again",
			       a->directory);
	if (mount(NULL, a->directory, NULL, MS_REMOUNT | kernel_flags(a), NULL) == 0)
		return 0;
	return err_set(e, ERR_IO, "cannot remount %s: %s", a->directory,
		       errno == EBUSY ? "files are open for writing; 'fuser -vm' lists their users"
		       : errno == EPERM ? "only root can; unmount it and mount it again"
					: strerror(errno));
}
