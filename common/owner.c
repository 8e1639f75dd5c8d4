#include "common/owner.h"

#include <libgen.h>
#include <limits.h>
#include <stdio.h>
#include <sys/stat.h>
#include <unistd.h>

void owner_as_dir(int fd, const char *path)
{
	char copy[PATH_MAX];
	struct stat directory;

	if (geteuid() != 0)
		return;
	snprintf(copy, sizeof copy, "%s", path);
	if (stat(dirname(copy), &directory) == 0 && directory.st_uid != 0 &&
	    fchown(fd, directory.st_uid, directory.st_gid))
		return;
}
