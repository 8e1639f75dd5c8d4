#include "console/watch/model/container_watch.h"

#include "common/clock.h"
#include "common/strand.h"
#include "console/cluster/control/container.h"

#include <stdlib.h>

#define PAUSE_US 1000000 /* at least */
#define SHARE 10	 /* a pause lasts at least this many times as long as the query */

struct container_watch {
	struct strand strand;
	/* Used only by the strand: */
	uint64_t paused_until_us;
	struct conf_node asked[CONF_NODES_MAX];
	pthread_mutex_t lock; /* protects the fields below */
	size_t n;
	struct watched {
		struct conf_node node;
		struct control_look look;
		bool wanted;
	} all[CONF_NODES_MAX];
};

static struct watched *find(struct container_watch *w, uint32_t id)
{
	for (size_t i = 0; i < w->n; i++) {
		if (w->all[i].node.id == id)
			return &w->all[i];
	}
	return NULL;
}

/* Copies the wanted nodes to w->asked. */
static size_t take_wanted(struct container_watch *w)
{
	size_t n = 0;

	pthread_mutex_lock(&w->lock);
	for (size_t i = 0; i < w->n; i++) {
		if (w->all[i].wanted)
			w->asked[n++] = w->all[i].node;
		w->all[i].wanted = false;
	}
	pthread_mutex_unlock(&w->lock);
	return n;
}

/* Pauses in proportion to the last query's duration, because queries are costly for the engine. */
static uint64_t run(void *ctx)
{
	struct container_watch *w = ctx;
	const struct conf_node *at[CONF_NODES_MAX];
	struct control_look looks[CONF_NODES_MAX];
	uint64_t begun_us = clock_mono_us();

	if (begun_us < w->paused_until_us)
		return w->paused_until_us;
	size_t n = take_wanted(w);
	if (n == 0)
		return UINT64_MAX;
	for (size_t i = 0; i < n; i++)
		at[i] = &w->asked[i];
	container_look_all(at, n, looks);
	uint64_t now_us = clock_mono_us(), pause_us = (now_us - begun_us) * SHARE;
	pthread_mutex_lock(&w->lock);
	for (size_t i = 0; i < n; i++)
		find(w, at[i]->id)->look = looks[i];
	pthread_mutex_unlock(&w->lock);
	w->paused_until_us = now_us + (pause_us > PAUSE_US ? pause_us : PAUSE_US);
	return w->paused_until_us;
}

struct container_watch *container_watch_new(void)
{
	struct container_watch *w = calloc(1, sizeof *w);

	if (!w)
		return NULL;
	pthread_mutex_init(&w->lock, NULL);
	strand_init(&w->strand, run, w, false);
	if (strand_start(&w->strand, "container-watch", NULL) == 0)
		return w;
	container_watch_free(w);
	return NULL;
}

void container_watch_free(struct container_watch *w)
{
	if (!w)
		return;
	strand_stop(&w->strand);
	strand_done(&w->strand);
	pthread_mutex_destroy(&w->lock);
	free(w);
}

void container_watch_look(struct container_watch *w, const struct conf_node *node,
			  struct control_look *ret_look)
{
	*ret_look = (struct control_look){.state = CONTROL_UNKNOWN};
	if (!w)
		return;
	pthread_mutex_lock(&w->lock);
	struct watched *at = find(w, node->id);
	if (!at && w->n < CONF_NODES_MAX) {
		at = &w->all[w->n++];
		*at = (struct watched){.node = *node, .look = {.state = CONTROL_UNKNOWN}};
	}
	if (at) {
		*ret_look = at->look;
		at->wanted = true;
	}
	pthread_mutex_unlock(&w->lock);
	strand_call(&w->strand);
}
