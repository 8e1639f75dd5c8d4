#include "console/text/save.h"

#include "common/durable.h"

#include <errno.h>
#include <limits.h>
#include <stdlib.h>
#include <string.h>

int save_begin(const char *path, FILE **ret_file, struct err *e)
{
	const char *home = getenv("HOME");
	char full[PATH_MAX];

	if (strncmp(path, "~/", 2) == 0 && home)
		snprintf(full, sizeof full, "%s%s", home, path + 1);
	else
		snprintf(full, sizeof full, "%s", path);
	FILE *f = fopen(full, "wxe");
	if (!f && errno == EEXIST)
		return err_set(e, ERR_EXISTS, "%s already exists; choose another name", path);
	if (!f)
		return err_sys(e, ERR_IO, errno, "cannot write %s", path);
	*ret_file = f;
	return 0;
}

int save_end(const char *path, FILE *take_file, struct err *e)
{
	errno = 0;
	int sys = fflush(take_file) != 0 || ferror(take_file) ? (errno ? errno : EIO)
							      : durable_sync(fileno(take_file));

	if (fclose(take_file) != 0 && !sys)
		sys = errno;
	return sys ? err_sys(e, ERR_IO, sys, "%s is incomplete", path) : 0;
}
