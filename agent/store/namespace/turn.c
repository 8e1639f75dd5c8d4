#include "agent/store/namespace/turn.h"

#include <time.h>

#define ASK_US 20000

void turn_init(struct turn *t)
{
	*t = (struct turn){0};
	pthread_mutex_init(&t->lock, NULL);
	pthread_cond_init(&t->changed, NULL);
}

void turn_done(struct turn *t)
{
	pthread_mutex_destroy(&t->lock);
	pthread_cond_destroy(&t->changed);
}

bool turn_writer_begins(struct turn *t)
{
	pthread_mutex_lock(&t->lock);
	t->contested = true;
	while (t->wanted && !t->writing)
		pthread_cond_wait(&t->changed, &t->lock);
	bool taken = t->taken;
	t->writing = true;
	t->taken = false;
	pthread_mutex_unlock(&t->lock);
	return taken;
}

void turn_writer_ends(struct turn *t)
{
	pthread_mutex_lock(&t->lock);
	t->writing = false;
	if (t->wanted)
		pthread_cond_broadcast(&t->changed);
	pthread_mutex_unlock(&t->lock);
}

bool turn_writer_is_awaited(struct turn *t)
{
	pthread_mutex_lock(&t->lock);
	bool wanted = t->wanted;
	pthread_mutex_unlock(&t->lock);
	return wanted;
}

static void wait_briefly(struct turn *t)
{
	struct timespec until;

	clock_gettime(CLOCK_MONOTONIC, &until);
	until.tv_nsec += ASK_US * 1000;
	until.tv_sec += until.tv_nsec / 1000000000;
	until.tv_nsec %= 1000000000;
	pthread_cond_clockwait(&t->changed, &t->lock, CLOCK_MONOTONIC, &until);
}

bool turn_begin(struct turn *t, void (*ask)(void *ctx), void *ctx, const atomic_bool *stop)
{
	pthread_mutex_lock(&t->lock);
	t->wanted = true;
	while (t->writing && !atomic_load(stop)) {
		pthread_mutex_unlock(&t->lock);
		ask(ctx);
		pthread_mutex_lock(&t->lock);
		if (t->writing)
			wait_briefly(t);
	}
	bool has = t->wanted = !t->writing;
	pthread_mutex_unlock(&t->lock);
	return has;
}

bool turn_end(struct turn *t)
{
	pthread_mutex_lock(&t->lock);
	bool contested = t->contested;
	t->wanted = t->contested = false;
	t->taken = true;
	pthread_cond_broadcast(&t->changed);
	pthread_mutex_unlock(&t->lock);
	return contested;
}
