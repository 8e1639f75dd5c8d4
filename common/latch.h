/* A countdown latch: waits until n callbacks on other threads have each called latch_done.
 *
 * What a callback wrote before latch_done can be read after latch_wait. After latch_done, a
 * callback must not touch anything that the waiting thread owns, since that may already be freed.
 */
#ifndef DROVER_COMMON_LATCH_H
#define DROVER_COMMON_LATCH_H

#include <pthread.h>
#include <stddef.h>

struct latch {
	pthread_mutex_t lock;
	pthread_cond_t over;
	size_t left; /* so many callbacks have yet to come */
};

#define LATCH(n) ((struct latch){PTHREAD_MUTEX_INITIALIZER, PTHREAD_COND_INITIALIZER, (n)})

static inline void latch_done(struct latch *l)
{
	pthread_mutex_lock(&l->lock);
	if (--l->left == 0)
		pthread_cond_signal(&l->over);
	pthread_mutex_unlock(&l->lock);
}

/* Call it once, on the thread that created the latch. It also destroys the latch. */
static inline void latch_wait(struct latch *l)
{
	pthread_mutex_lock(&l->lock);
	while (l->left > 0)
		pthread_cond_wait(&l->over, &l->lock);
	pthread_mutex_unlock(&l->lock);
	pthread_cond_destroy(&l->over);
	pthread_mutex_destroy(&l->lock);
}

#endif
