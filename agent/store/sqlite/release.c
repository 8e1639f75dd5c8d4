#include "agent/store/sqlite/release.h"

#include "common/clock.h"
#include "common/thread.h"

#include <fcntl.h>
#include <pthread.h>
#include <stdint.h>
#include <stdio.h>
#include <sys/stat.h>
#include <unistd.h>

#define STEP_BYTES (4 << 20)
#define SMALL_BYTES (4 * STEP_BYTES)
#define PAUSE_TIMES 2 /* the pause, as a multiple of a step's duration */
#define LOOK_US 50000

/* The kernel grants this lease only to the sole user of a file. */
static bool wait_until_alone(int fd)
{
	uint64_t until_ms = clock_mono_ms() + RELEASE_WAIT_MS;

	while (fcntl(fd, F_SETLEASE, F_WRLCK) != 0) {
		if (clock_mono_ms() >= until_ms)
			return false;
		usleep(LOOK_US);
	}
	return fcntl(fd, F_SETLEASE, F_UNLCK) == 0;
}

static void *shorten(void *descriptor)
{
	int fd = (int)(intptr_t)descriptor;

	for (off_t size = wait_until_alone(fd) ? lseek(fd, 0, SEEK_END) : 0; size > STEP_BYTES;) {
		uint64_t began_us = clock_mono_us();
		if (ftruncate(fd, size -= STEP_BYTES) != 0)
			break;
		usleep((useconds_t)(PAUSE_TIMES * (clock_mono_us() - began_us)));
	}
	close(fd);
	return NULL;
}

void release_file(int take_fd)
{
	pthread_t thread;
	struct stat s;

	if (fstat(take_fd, &s) == 0 && s.st_nlink == 0 && s.st_size > SMALL_BYTES &&
	    thread_start(&thread, "release", shorten, (void *)(intptr_t)take_fd) == 0)
		pthread_detach(thread);
	else
		close(take_fd);
}

int release_hold(const char *path)
{
	return open(path, O_PATH | O_CLOEXEC);
}

void release_held(int take_fd)
{
	char path[32];
	struct stat s;

	if (take_fd < 0)
		return;
	snprintf(path, sizeof path, "/proc/self/fd/%d", take_fd);
	int fd = fstat(take_fd, &s) == 0 && s.st_nlink == 0 ? open(path, O_WRONLY | O_CLOEXEC) : -1;
	close(take_fd);
	if (fd >= 0)
		release_file(fd);
}
