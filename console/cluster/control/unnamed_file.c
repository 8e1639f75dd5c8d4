#include "console/cluster/control/unnamed_file.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

int unnamed_file(struct err *e)
{
	const char *dir = getenv("TMPDIR");
	char path[PATH_MAX];

	/* Not every file system has O_TMPFILE. */
	snprintf(path, sizeof path, "%s/drover.XXXXXX", dir && dir[0] ? dir : "/tmp");
	int fd = mkostemp(path, O_CLOEXEC);
	if (fd < 0)
		return err_sys(e, ERR_IO, errno, "cannot create temporary file %s", path);
	unlink(path);
	return fd;
}
