/* Linked into droverd-serial, for tests/bench/bench_serial.c. It adds up the time in which event
 * loops and readers do what only one thread can do at a time: they run a strand, or hold a mutex
 * that more than one loop uses. Defining the mutex functions here covers SQLite's mutexes too.
 *
 * One in SAMPLE holds is timed. It counts with its elapsed time, or with the thread's processor
 * time if that is less, as after a preemption. The time to read the clock is not subtracted.
 *
 * It also adds up the processor time of the writer, for the benchmark tpcc_serial. */
#include "tests/e2e/agents/serial.h"

#include "common/prng.h"
#include "common/strand.h"

#include <dlfcn.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <time.h>
#include <unistd.h>

#define SAMPLE 32
#define MUTEXES 1000003 /* a collision can only make a private one count as shared */
#define THREADS_OF_A_LOOP 2

int __real_strand_start(struct strand *s, const char *name, struct err *e);
int __wrap_strand_start(struct strand *s, const char *name, struct err *e);

struct work {
	uint64_t (*run)(void *ctx);
	void *ctx;
	bool writer;
};

static struct serial_time *sums;
static _Atomic uint32_t users[MUTEXES]; /* a bit for each thread of a loop */
static atomic_uint loop_threads_n;

static thread_local struct {
	bool known, measured;
	uint32_t bit;
	struct prng random;
	pthread_mutex_t *outermost; /* of the shared ones that it holds */
	uint64_t locked_ns;	    /* 0: this hold is not timed */
	uint64_t used_ns;
} self;

static uint64_t read_ns(clockid_t clock)
{
	struct timespec t;

	clock_gettime(clock, &t);
	return (uint64_t)t.tv_sec * 1000000000 + (uint64_t)t.tv_nsec;
}

/* After a failure, the benchmark reports the missing file. */
__attribute__((constructor)) static void map_sums(void)
{
	const char *dir = getenv("DROVER_SERIAL_DIR");
	char path[PATH_MAX];

	if (!dir)
		return;
	snprintf(path, sizeof path, "%s/%d", dir, (int)getpid());
	int fd = open(path, O_RDWR | O_CREAT | O_CLOEXEC, 0600);
	if (fd < 0)
		return;
	void *p = mmap(NULL, sizeof *sums, PROT_READ | PROT_WRITE, MAP_SHARED, fd, 0);
	if (p != MAP_FAILED && ftruncate(fd, sizeof *sums) == 0)
		sums = p;
	close(fd);
}

static void identify_thread(void)
{
	char name[16] = "";

	self.known = true;
	prctl(PR_GET_NAME, name);
	if (strcmp(name, "mysql") == 0)
		self.bit = 1u << loop_threads_n++ % 32;
	else if (strcmp(name, "reader") != 0)
		return;
	self.measured = sums != NULL;
}

static bool is_shared(const pthread_mutex_t *m)
{
	_Atomic uint32_t *bits = &users[(uintptr_t)m % MUTEXES];

	if (self.bit & ~*bits)
		*bits |= self.bit;
	return __builtin_popcount(*bits) > THREADS_OF_A_LOOP;
}

int pthread_mutex_lock(pthread_mutex_t *m)
{
	static int (*_Atomic real)(pthread_mutex_t *);

	if (!real)
		real = dlsym(RTLD_NEXT, "pthread_mutex_lock");
	if (!self.known)
		identify_thread();
	if (!self.measured || self.outermost || !is_shared(m))
		return real(m);
	bool timed = prng_next(&self.random) % SAMPLE == 0;
	self.outermost = m;
	self.used_ns = timed ? read_ns(CLOCK_THREAD_CPUTIME_ID) : 0;
	int rc = real(m);
	self.locked_ns = timed ? read_ns(CLOCK_MONOTONIC) : 0;
	return rc;
}

int pthread_mutex_unlock(pthread_mutex_t *m)
{
	static int (*_Atomic real)(pthread_mutex_t *);

	if (!real)
		real = dlsym(RTLD_NEXT, "pthread_mutex_unlock");
	if (m != self.outermost)
		return real(m);
	self.outermost = NULL;
	if (!self.locked_ns)
		return real(m);
	uint64_t held_ns = read_ns(CLOCK_MONOTONIC) - self.locked_ns;
	int rc = real(m);
	uint64_t used_ns = read_ns(CLOCK_THREAD_CPUTIME_ID) - self.used_ns;
	sums->locks_ns += SAMPLE * (held_ns < used_ns ? held_ns : used_ns);
	return rc;
}

static uint64_t run_timed(void *work)
{
	const struct work *w = work;
	bool measured = self.measured;

	if (!measured && !w->writer)
		return w->run(w->ctx);
	uint64_t began_ns = read_ns(CLOCK_THREAD_CPUTIME_ID);
	self.measured = false; /* its locks would count twice */
	uint64_t due_us = w->run(w->ctx);
	uint64_t used_ns = read_ns(CLOCK_THREAD_CPUTIME_ID) - began_ns;
	self.measured = measured;
	sums->strands_ns += measured ? used_ns : 0;
	sums->writer_ns += w->writer ? used_ns : 0;
	return due_us;
}

int __wrap_strand_start(struct strand *s, const char *name, struct err *e)
{
	struct work *w = malloc(sizeof *w);

	if (!w)
		return err_set(e, ERR_NOMEM, "no memory");
	*w = (struct work){s->run, s->ctx, sums && strcmp(name, "shard-1") == 0};
	s->run = run_timed;
	s->ctx = w;
	return __real_strand_start(s, name, e);
}
