/* Condition variables whose deadlines use the monotonic clock, so that setting the wall clock
 * neither shortens nor extends a wait. */
#ifndef DROVER_COMMON_COND_H
#define DROVER_COMMON_COND_H

#include <pthread.h>
#include <stdint.h>
#include <time.h>

static inline void cond_init_monotonic(pthread_cond_t *cond)
{
	pthread_condattr_t attr;

	pthread_condattr_init(&attr);
	pthread_condattr_setclock(&attr, CLOCK_MONOTONIC);
	pthread_cond_init(cond, &attr);
	pthread_condattr_destroy(&attr);
}

/* Waits on such a condition for at most so long. Returns as pthread_cond_timedwait() does. */
static inline int cond_wait_us(pthread_cond_t *cond, pthread_mutex_t *lock, uint64_t wait_us)
{
	struct timespec at;

	clock_gettime(CLOCK_MONOTONIC, &at);
	uint64_t ns = (uint64_t)at.tv_nsec + wait_us * 1000;
	at = (struct timespec){at.tv_sec + (time_t)(ns / 1000000000), (long)(ns % 1000000000)};
	return pthread_cond_timedwait(cond, lock, &at);
}

#endif
