#include "agent/mysql/wire/awake.h"

#include "common/clock.h"

#include <sched.h>

#define CLOSE_US 2000 /* events closer than this are worth polling for; allows for a commit */
#define LOST_US 1000  /* polling that takes this long means that the thread lost its processor */

bool awake_pays(const struct awake *a, uint64_t now_us)
{
	return a->close && now_us >= a->rest_until_us;
}

/* Backs off only after two misses in a row: a single one is typical of a transaction's COMMIT. */
void awake_learn(struct awake *a, uint64_t began_us, uint64_t awake_us, uint64_t took_us)
{
	bool missed = awake_us >= AWAKE_US;

	if (awake_us >= LOST_US || (missed && a->missed))
		a->rest_until_us = began_us + awake_us * AWAKE_REST_TIMES;
	if (awake_us > 0)
		a->missed = missed;
	a->close = took_us < CLOSE_US;
}

int awake_wait(struct awake *a, int epoll, struct epoll_event *ret_events, int max, int timeout_ms)
{
	uint64_t began_us = clock_mono_us(), awake_us = 0;
	bool pays = timeout_ms != 0 && awake_pays(a, began_us);
	int n = 0;

	while (pays && awake_us < AWAKE_US && (n = epoll_wait(epoll, ret_events, max, 0)) == 0) {
		sched_yield();
		awake_us = clock_mono_us() - began_us;
	}
	if (n == 0)
		n = epoll_wait(epoll, ret_events, max, timeout_ms);
	awake_learn(a, began_us, awake_us, clock_mono_us() - began_us);
	return n;
}
