#include "console/data/backup/scratch.h"

#include "console/cluster/control/cleanup.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

int scratch_make(char ret_dir[SCRATCH_PATH_MAX], struct err *e)
{
	const char *parent = getenv("TMPDIR");
	char dir[SCRATCH_PATH_MAX];

	snprintf(dir, sizeof dir, "%.400s/drover-restore-XXXXXX",
		 parent && parent[0] ? parent : "/var/tmp");
	if (!mkdtemp(dir))
		return err_sys(e, ERR_IO, errno,
			       "cannot copy the backup to %s (set TMPDIR to use another directory)",
			       dir);
	strcpy(ret_dir, dir);
	return 0;
}

int scratch_make_watched(char ret_dir[SCRATCH_PATH_MAX], struct err *e)
{
	int rc = cleanup_start(e);

	if (!rc && !(rc = scratch_make(ret_dir, e)))
		cleanup_watch(ret_dir);
	return rc;
}
