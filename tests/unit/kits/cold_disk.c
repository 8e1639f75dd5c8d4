#include "tests/unit/kits/cold_disk.h"

#include <errno.h>
#include <stdlib.h>
#include <sys/uio.h>

static unsigned cold_percent, misses, random_state;

void cold_disk_set(unsigned percent, uint64_t seed)
{
	cold_percent = percent;
	random_state = (unsigned)seed;
}

unsigned cold_disk_misses(void)
{
	unsigned n = misses;

	misses = 0;
	return n;
}

ssize_t preadv2(int fd, const struct iovec *to, int n, off_t at, int flags)
{
	if (flags & RWF_NOWAIT && cold_percent &&
	    (unsigned)rand_r(&random_state) % 100 < cold_percent) {
		misses++;
		errno = EAGAIN;
		return -1;
	}
	if (flags & RWF_NOWAIT && cold_percent && rand_r(&random_state) % 10 == 0)
		return 0;
	return preadv(fd, to, n, at);
}
