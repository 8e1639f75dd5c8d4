/* Condition variables whose deadlines use the monotonic clock, so that setting the wall clock
 * neither shortens nor extends a wait. */
#ifndef DROVER_COMMON_COND_H
#define DROVER_COMMON_COND_H

#include "common/clock.h"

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

/* Waits on such a condition until a time of clock_mono_us(). Returns as pthread_cond_timedwait()
 * does. */
static inline int cond_wait_until_us(pthread_cond_t *cond, pthread_mutex_t *lock, uint64_t until_us)
{
	struct timespec at = {(time_t)(until_us / 1000000), (long)(until_us % 1000000) * 1000};

	return pthread_cond_timedwait(cond, lock, &at);
}

/* The same with a time of clock_mono_ms(), which may be UINT64_MAX. */
static inline int cond_wait_until_ms(pthread_cond_t *cond, pthread_mutex_t *lock, uint64_t until_ms)
{
	return cond_wait_until_us(cond, lock,
				  until_ms < UINT64_MAX / 1000 ? until_ms * 1000 : UINT64_MAX);
}

/* The same for at most so long. */
static inline int cond_wait_us(pthread_cond_t *cond, pthread_mutex_t *lock, uint64_t wait_us)
{
	return cond_wait_until_us(cond, lock, clock_mono_us() + wait_us);
}

#endif
