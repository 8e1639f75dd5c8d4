/* Linked into droverd-timed, for the benchmark tpcc_serial. It adds up the processor time of the
 * writer of group 1. The writer is a strand, which other threads run too, so the time of its own
 * thread would be too low.
 *
 * The sum is a uint64_t of nanoseconds in the file $DROVER_TIMED_DIR/PID. */
#include "common/strand.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <time.h>
#include <unistd.h>

int __real_strand_start(struct strand *s, const char *name, struct err *e);
int __wrap_strand_start(struct strand *s, const char *name, struct err *e);

static uint64_t (*run_writer)(void *ctx);
static uint64_t *sum_ns;

static uint64_t thread_ns(void)
{
	struct timespec t;

	clock_gettime(CLOCK_THREAD_CPUTIME_ID, &t);
	return (uint64_t)t.tv_sec * 1000000000 + (uint64_t)t.tv_nsec;
}

static uint64_t run_timed(void *ctx)
{
	uint64_t began_ns = thread_ns();
	uint64_t due_us = run_writer(ctx);

	*sum_ns += thread_ns() - began_ns;
	return due_us;
}

static int map_sum(const char *dir, struct err *e)
{
	char path[PATH_MAX];

	snprintf(path, sizeof path, "%s/%d", dir, (int)getpid());
	int fd = open(path, O_RDWR | O_CREAT | O_CLOEXEC, 0600);
	if (fd < 0)
		return err_sys(e, ERR_IO, errno, "%s", path);
	sum_ns = ftruncate(fd, sizeof *sum_ns)
			 ? MAP_FAILED
			 : mmap(NULL, sizeof *sum_ns, PROT_READ | PROT_WRITE, MAP_SHARED, fd, 0);
	int rc = sum_ns == MAP_FAILED ? err_sys(e, ERR_IO, errno, "%s", path) : 0;
	close(fd);
	return rc;
}

int __wrap_strand_start(struct strand *s, const char *name, struct err *e)
{
	const char *dir = getenv("DROVER_TIMED_DIR");

	if (dir && strcmp(name, "shard-1") == 0) {
		int rc = map_sum(dir, e);
		if (rc)
			return rc;
		run_writer = s->run;
		s->run = run_timed;
	}
	return __real_strand_start(s, name, e);
}
