#include "console/cli/home.h"

#include "common/file.h"

#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>

static bool find(const char *variable, const char *below_home, const char *name, char *ret_path,
		 size_t size)
{
	const char *base = getenv(variable), *home = getenv("HOME");
	int n;

	if (base && base[0] == '/')
		n = snprintf(ret_path, size, "%s/drover/%s", base, name);
	else if (home && home[0] == '/')
		n = snprintf(ret_path, size, "%s/%s/drover/%s", home, below_home, name);
	else
		return false;
	return n > 0 && (size_t)n < size;
}

bool home_settings(char *ret_path, size_t size)
{
	return find("XDG_CONFIG_HOME", ".config", "drover.ini", ret_path, size);
}

bool home_state(const char *name, char *ret_path, size_t size)
{
	return find("XDG_STATE_HOME", ".local/state", name, ret_path, size);
}

bool home_make_dir(const char *path)
{
	return file_make_parents(path, 0700) == 0;
}
