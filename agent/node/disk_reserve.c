#include "agent/node/disk_reserve.h"

#include "common/config/conf.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <sys/stat.h>
#include <unistd.h>

#define PATH_BYTES (CONF_PATH_MAX + 32)
#define STAT_BLOCK_BYTES 512

uint64_t disk_reserve_held(const char *dir, const char *name)
{
	char path[PATH_BYTES];
	struct stat s;

	snprintf(path, sizeof path, "%s/%s", dir, name);
	if (stat(path, &s) < 0)
		return 0;
	/* A copy of the directory may have made the file sparse. */
	off_t allocated = s.st_blocks * STAT_BLOCK_BYTES;
	return (uint64_t)(allocated < s.st_size ? allocated : s.st_size);
}

int disk_reserve_make(const char *dir, const char *name, uint64_t bytes, struct err *e)
{
	char path[PATH_BYTES];

	if (bytes == 0) {
		disk_reserve_release(dir, name);
		return 0;
	}
	snprintf(path, sizeof path, "%s/%s", dir, name);
	int fd = open(path, O_RDWR | O_CREAT | O_CLOEXEC, 0600);
	int cause = fd < 0 || ftruncate(fd, (off_t)bytes) < 0 ? errno : EINTR;
	while (cause == EINTR && fd >= 0)
		cause = posix_fallocate(fd, 0, (off_t)bytes);
	if (fd >= 0)
		close(fd);
	if (cause == 0)
		return 0;
	unlink(path);
	return err_sys(e, ERR_IO, cause, "cannot allocate %llu MiB for %s",
		       (unsigned long long)(bytes >> 20), path);
}

bool disk_reserve_release(const char *dir, const char *name)
{
	char path[PATH_BYTES];

	snprintf(path, sizeof path, "%s/%s", dir, name);
	return unlink(path) == 0;
}
