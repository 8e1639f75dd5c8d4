#include "agent/node/live_stats.h"

#include "agent/node/checkup.h"
#include "agent/node/member_watch.h"
#include "agent/node/node.h"
#include "agent/request/base/status_history.h"
#include "agent/request/report/status.h"
#include "common/clock.h"
#include "common/cond.h"
#include "common/hist.h"
#include "common/thread.h"

#include <errno.h>
#include <pthread.h>
#include <stdlib.h>

#define WATCHED_US 100000u
#define UNWATCHED_US 1000000u
#define LOOK_US 1000000u

struct live_stats {
	struct node *node;
	pthread_t thread;
	struct hist interval; /* only for the thread, like look_us */
	uint64_t look_us;     /* when to ping and check again */
	struct checkup checkup;
	struct member_watch members;
	pthread_mutex_t lock; /* guards the following fields */
	pthread_cond_t wake;
	bool stop;
	struct commit_times commits;
};

static void end_interval(struct live_stats *p)
{
	struct hist *h = &p->interval;

	hist_clear(h);
	for (uint32_t g = 0; g < p->node->service.groups_n; g++)
		executor_take_commits(p->node->executors.of[g], h);
	struct commit_times c = {h->count, hist_percentile(h, 50), hist_percentile(h, 99), h->max};
	pthread_mutex_lock(&p->lock);
	p->commits = c;
	pthread_mutex_unlock(&p->lock);
}

static void publish(struct node *n)
{
	struct buf b;

	buf_init(&b, 1u << 20);
	status_json(&n->service, STATUS_MOVING, &b);
	if (buf_ok(&b))
		rpc_publish(n->rpc, "pulse", buf_slice(&b));
	buf_done(&b);
}

/* Publishes the values; returns the length of the next interval. */
static uint64_t beat(struct live_stats *p)
{
	struct node *n = p->node;
	uint64_t now_us = clock_mono_us();

	end_interval(p);
	neighbours_ask(n->service.neighbours);
	/* Allow half an interval of slack, or an early wake-up would delay this by a whole one. */
	if (now_us + WATCHED_US / 2 >= p->look_us) {
		p->look_us = now_us + LOOK_US;
		peers_ping(n->service.peers);
		member_watch_round(&p->members, &n->service);
		checkup(&p->checkup);
		json_t *status = status_object(&n->service, STATUS_MOVING);
		status_history_add(n->service.history, status, now_us / 1000);
		json_decref(status);
	}
	if (!n->rpc || !rpc_has_subscribers(n->rpc, "pulse"))
		return n->executors.budget.scarce ? WATCHED_US : UNWATCHED_US;
	publish(n);
	return WATCHED_US;
}

static void *run(void *arg)
{
	struct live_stats *p = arg;
	uint64_t next_us = clock_mono_us() + UNWATCHED_US;

	pthread_mutex_lock(&p->lock);
	while (!p->stop) {
		if (cond_wait_until_us(&p->wake, &p->lock, next_us) != ETIMEDOUT)
			continue;
		pthread_mutex_unlock(&p->lock);
		/* Do not catch up on intervals that were missed while the process was stopped. */
		uint64_t due_us = next_us + beat(p), now_us = clock_mono_us();
		next_us = due_us > now_us ? due_us : now_us + WATCHED_US;
		pthread_mutex_lock(&p->lock);
	}
	pthread_mutex_unlock(&p->lock);
	return NULL;
}

int live_stats_new(struct live_stats **ret_live_stats, struct node *node, struct err *e)
{
	struct live_stats *p = calloc(1, sizeof *p);

	if (!p)
		return err_set(e, ERR_NOMEM, "no memory for the live statistics");
	p->node = node;
	p->checkup.service = &node->service;
	int rc = neighbours_new(&node->service.neighbours, &node->service, e);
	if (rc < 0) {
		free(p);
		return rc;
	}
	pthread_mutex_init(&p->lock, NULL);
	cond_init_monotonic(&p->wake);
	rc = thread_start(&p->thread, "live stats", run, p);
	if (rc != 0) {
		free(p);
		return err_sys(e, ERR_IO, rc, "cannot start the live statistics thread");
	}
	*ret_live_stats = p;
	return 0;
}

void live_stats_stop(struct live_stats *p)
{
	if (!p)
		return;
	pthread_mutex_lock(&p->lock);
	p->stop = true;
	pthread_cond_signal(&p->wake);
	pthread_mutex_unlock(&p->lock);
	pthread_join(p->thread, NULL);
}

struct commit_times live_stats_commits(struct live_stats *p)
{
	struct commit_times c = {0};

	if (!p)
		return c;
	pthread_mutex_lock(&p->lock);
	c = p->commits;
	pthread_mutex_unlock(&p->lock);
	return c;
}
