#include "agent/consensus/pace.h"

#include "common/clock.h"

#include <pthread.h>
#include <stdlib.h>
#include <string.h>

#define MARKS_MAX 256

/* Entries after the previous mark and up to `index` were committed at at_ms or later. */
struct pace_mark {
	uint64_t index, at_ms;
};

struct group_pace {
	uint64_t term, commit;
	uint64_t heard_ms;
	unsigned n;
	struct pace_mark marks[MARKS_MAX]; /* sorted by index and time */
};

struct pace {
	pthread_mutex_t lock;
	struct group_pace groups[];
};

struct pace *pace_new(uint32_t groups_n)
{
	struct pace *p = calloc(1, sizeof *p + groups_n * sizeof p->groups[0]);

	if (!p)
		return NULL;
	pthread_mutex_init(&p->lock, NULL);
	for (uint32_t g = 0; g < groups_n; g++)
		p->groups[g].heard_ms = clock_mono_ms();
	return p;
}

void pace_free(struct pace *p)
{
	if (!p)
		return;
	pthread_mutex_destroy(&p->lock);
	free(p);
}

/* Merges neighbours that together span at most 1/fineness of their age into one with the older
 * one's time. */
static void merge(struct group_pace *g, uint64_t now_ms, uint64_t fineness)
{
	unsigned kept = 1;

	for (unsigned i = 1; i < g->n; i++) {
		uint64_t end_ms = i + 1 < g->n ? g->marks[i + 1].at_ms : now_ms;
		uint64_t span_ms = end_ms - g->marks[kept - 1].at_ms;
		if (span_ms * fineness <= now_ms - end_ms)
			g->marks[kept - 1].index = g->marks[i].index;
		else
			g->marks[kept++] = g->marks[i];
	}
	g->n = kept;
}

static void make_room(struct group_pace *g, uint64_t now_ms)
{
	for (uint64_t fineness = 8; g->n > MARKS_MAX * 3 / 4 && fineness > 0; fineness /= 2)
		merge(g, now_ms, fineness);
	if (g->n < MARKS_MAX)
		return;
	/* Then merge the oldest two, where the error matters least. */
	g->marks[1].at_ms = g->marks[0].at_ms;
	memmove(&g->marks[0], &g->marks[1], --g->n * sizeof g->marks[0]);
}

static void advance(struct group_pace *g, uint64_t commit, uint64_t now_ms)
{
	if (commit <= g->commit)
		return;
	g->commit = commit;
	if (g->n > 0 && g->marks[g->n - 1].at_ms == now_ms) {
		g->marks[g->n - 1].index = commit;
		return;
	}
	if (g->n == MARKS_MAX)
		make_room(g, now_ms);
	g->marks[g->n++] = (struct pace_mark){commit, now_ms};
}

void pace_observe(struct pace *p, uint32_t group, uint64_t term, uint64_t commit)
{
	struct group_pace *g = &p->groups[group];
	uint64_t now_ms = clock_mono_ms();

	pthread_mutex_lock(&p->lock);
	if (term >= g->term) {
		g->term = term;
		g->heard_ms = now_ms;
		advance(g, commit, now_ms);
	}
	pthread_mutex_unlock(&p->lock);
}

void pace_committed(struct pace *p, uint32_t group, uint64_t commit)
{
	uint64_t now_ms = clock_mono_ms();

	pthread_mutex_lock(&p->lock);
	advance(&p->groups[group], commit, now_ms);
	pthread_mutex_unlock(&p->lock);
}

uint64_t pace_commit(struct pace *p, uint32_t group)
{
	pthread_mutex_lock(&p->lock);
	uint64_t commit = p->groups[group].commit;
	pthread_mutex_unlock(&p->lock);
	return commit;
}

uint64_t pace_late_ms(struct pace *p, uint32_t group, uint64_t index)
{
	const struct group_pace *g = &p->groups[group];
	uint64_t now_ms = clock_mono_ms(), late_ms = 0;

	pthread_mutex_lock(&p->lock);
	for (unsigned i = g->n; i-- > 0 && g->marks[i].index > index;)
		late_ms = now_ms > g->marks[i].at_ms ? now_ms - g->marks[i].at_ms : 0;
	pthread_mutex_unlock(&p->lock);
	return late_ms;
}

uint64_t pace_silent_ms(struct pace *p, uint32_t group)
{
	uint64_t now_ms = clock_mono_ms();

	pthread_mutex_lock(&p->lock);
	uint64_t heard_ms = p->groups[group].heard_ms;
	pthread_mutex_unlock(&p->lock);
	return now_ms > heard_ms ? now_ms - heard_ms : 0;
}
