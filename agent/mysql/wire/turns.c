#include "agent/mysql/wire/turns.h"

#include "common/clock.h"
#include "common/cond.h"

#define WATCH_MS 1000 /* after an absence, others are expected for this long */

void turns_init(struct turns *t)
{
	*t = (struct turns){.away_ms = 1};
	pthread_mutex_init(&t->lock, NULL);
	cond_init_monotonic(&t->wake);
}

bool turns_wait(struct turns *t)
{
	uint64_t seen_ms = clock_mono_ms();
	bool got = false;

	pthread_mutex_lock(&t->lock);
	atomic_fetch_add(&t->waiting_n, 1);
	atomic_store(&t->watched, true);
	while (!t->stop && !got) {
		uint64_t now_ms = clock_mono_ms(), away_ms = atomic_load(&t->away_ms);
		if (away_ms)
			seen_ms = now_ms;
		if (away_ms && away_ms + TURNS_AWAY_MS <= now_ms) {
			got = atomic_compare_exchange_strong(&t->away_ms, &away_ms, 0);
		} else if (now_ms < seen_ms + WATCH_MS) {
			cond_wait_until_ms(&t->wake, &t->lock, now_ms + TURNS_AWAY_MS);
		} else {
			atomic_store(&t->watched, false);
			/* A later turns_leave() sees that `watched` is false, and signals. */
			if (!atomic_load(&t->away_ms))
				pthread_cond_wait(&t->wake, &t->lock);
			atomic_store(&t->watched, true);
			seen_ms = clock_mono_ms();
		}
	}
	atomic_fetch_sub(&t->waiting_n, 1);
	pthread_mutex_unlock(&t->lock);
	return got;
}

bool turns_has_stand_in(struct turns *t)
{
	return atomic_load(&t->waiting_n) > 0;
}

uint64_t turns_leave(struct turns *t)
{
	uint64_t now_ms = clock_mono_ms();

	atomic_store(&t->away_ms, now_ms);
	if (!atomic_load(&t->watched)) {
		pthread_mutex_lock(&t->lock);
		pthread_cond_signal(&t->wake);
		pthread_mutex_unlock(&t->lock);
	}
	return now_ms;
}

bool turns_return(struct turns *t, uint64_t left_ms)
{
	return atomic_compare_exchange_strong(&t->away_ms, &left_ms, 0);
}

void turns_stop(struct turns *t)
{
	pthread_mutex_lock(&t->lock);
	t->stop = true;
	pthread_cond_broadcast(&t->wake);
	pthread_mutex_unlock(&t->lock);
}
