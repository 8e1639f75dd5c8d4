#include "console/watch/model/container_watch.h"

#include "common/clock.h"
#include "common/cond.h"
#include "console/cluster/control/container.h"

#include <stdlib.h>

#define PAUSE_MS 1000 /* at least */
#define SHARE 10      /* a pause lasts at least this many times as long as the query */

struct container_watch {
	pthread_t thread;
	pthread_mutex_t lock;
	pthread_cond_t changed;
	bool ends;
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

/* Copies the wanted nodes. */
static size_t take_wanted(struct container_watch *w, struct conf_node *ret_nodes)
{
	size_t n = 0;

	for (size_t i = 0; i < w->n; i++) {
		if (w->all[i].wanted)
			ret_nodes[n++] = w->all[i].node;
		w->all[i].wanted = false;
	}
	return n;
}

/* Pauses in proportion to the last query's duration, because queries are costly for the engine. */
static void pause_after(struct container_watch *w, uint64_t asked_ms)
{
	uint64_t pause_ms = asked_ms * SHARE > PAUSE_MS ? asked_ms * SHARE : PAUSE_MS;
	uint64_t until_ms = clock_mono_ms() + pause_ms;

	while (!w->ends && cond_wait_until_ms(&w->changed, &w->lock, until_ms) == 0)
		;
}

static void *run(void *ctx)
{
	struct container_watch *w = ctx;
	struct conf_node *nodes = calloc(CONF_NODES_MAX, sizeof *nodes);
	const struct conf_node *at[CONF_NODES_MAX];
	struct control_look looks[CONF_NODES_MAX];

	for (size_t i = 0; i < CONF_NODES_MAX; i++)
		at[i] = &nodes[i];
	pthread_mutex_lock(&w->lock);
	while (nodes && !w->ends) {
		size_t n = take_wanted(w, nodes);
		if (n == 0) {
			pthread_cond_wait(&w->changed, &w->lock);
			continue;
		}
		pthread_mutex_unlock(&w->lock);
		uint64_t begun_ms = clock_mono_ms();
		container_look_all(at, n, looks);
		uint64_t asked_ms = clock_mono_ms() - begun_ms;
		pthread_mutex_lock(&w->lock);
		for (size_t i = 0; i < n; i++)
			find(w, nodes[i].id)->look = looks[i];
		pause_after(w, asked_ms);
	}
	pthread_mutex_unlock(&w->lock);
	free(nodes);
	return NULL;
}

struct container_watch *container_watch_new(void)
{
	struct container_watch *w = calloc(1, sizeof *w);

	if (!w)
		return NULL;
	pthread_mutex_init(&w->lock, NULL);
	cond_init_monotonic(&w->changed);
	if (control_thread(run, w, &w->thread) == 0)
		return w;
	pthread_cond_destroy(&w->changed);
	pthread_mutex_destroy(&w->lock);
	free(w);
	return NULL;
}

void container_watch_free(struct container_watch *w)
{
	if (!w)
		return;
	pthread_mutex_lock(&w->lock);
	w->ends = true;
	pthread_cond_signal(&w->changed);
	pthread_mutex_unlock(&w->lock);
	pthread_join(w->thread, NULL);
	pthread_cond_destroy(&w->changed);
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
		pthread_cond_signal(&w->changed);
	}
	pthread_mutex_unlock(&w->lock);
}
