#include "console/cli/running_load.h"

#include "console/cli/home.h"

#include <fcntl.h>
#include <limits.h>
#include <string.h>
#include <sys/file.h>
#include <unistd.h>

int running_load_begin(const char *address)
{
	char path[PATH_MAX];
	size_t n = strlen(address);

	if (!home_state("load", path, sizeof path) || !home_make_dir(path))
		return -1;
	int fd = open(path, O_RDWR | O_CREAT | O_CLOEXEC | O_NOFOLLOW, 0600);
	if (fd < 0)
		return -1;
	/* Retries, because running_load_find() may be holding the lock for a moment. */
	for (int i = 0; i < 5 && flock(fd, LOCK_EX | LOCK_NB); i++)
		usleep(2000);
	if (flock(fd, LOCK_EX | LOCK_NB) || ftruncate(fd, 0) ||
	    write(fd, address, n) != (ssize_t)n) {
		close(fd);
		return -1;
	}
	return fd;
}

void running_load_end(int fd)
{
	/* The file is not removed, or another test could end up locking a deleted file. Readers
	 * ignore it while it is unlocked. */
	if (fd >= 0)
		close(fd);
}

bool running_load_find(char *ret_address, size_t size)
{
	char path[PATH_MAX], address[300];
	int fd = home_state("load", path, sizeof path) ? open(path, O_RDONLY | O_CLOEXEC) : -1;

	if (fd < 0)
		return false;
	bool runs = flock(fd, LOCK_SH | LOCK_NB) != 0;
	ssize_t n = runs ? read(fd, address, sizeof address - 1) : 0;
	close(fd);
	if (n <= 0 || (size_t)n >= size)
		return false;
	memcpy(ret_address, address, (size_t)n);
	ret_address[n] = 0;
	return true;
}
