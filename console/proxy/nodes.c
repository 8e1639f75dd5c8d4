#include "console/proxy/nodes.h"

#include "common/clock.h"
#include "common/thread.h"

#include <sodium.h>
#include <stdatomic.h>
#include <stdlib.h>
#include <sys/eventfd.h>

#define AVOID_MS 100
/* How long a node must refuse dials before that counts as lasting. A node that has just changed its
 * certificate reports the new one within this time. */
#define REFUSAL_MS 1000
#define SPARE_MS (RELAY_SPARE_MS / 2)
/* How long a spare connection to a legacy node is kept; short, as the node is waiting for a
 * login. */
#define LEGACY_SPARE_MS 2000
/* How long a node may stay in a bad state while another has a quorum. */
#define SILENT_MS 500
#define ELECTION_MS 1000
#define IDLE_MS 5000
#define SETTLED_MS (3 * WATCH_POLL_MS) /* by then all nodes have reported an election's end */

struct dial {
	struct dial *next;
	struct proxy_nodes *all;
	struct watch_node node;
	uint64_t begun_ms;
	struct backend *backend; /* NULL: it has failed */
	struct err e;
};

struct proxy_node *nodes_find(struct proxy_nodes *all, uint32_t id)
{
	for (uint32_t i = 0; i < all->view.nodes_n; i++)
		if (all->of[i].seen.id == id)
			return &all->of[i];
	return NULL;
}

static bool is_serving(const struct proxy_node *node)
{
	return node->seen.state < WATCH_STOPPING;
}

/* --- connections --- */

static void *run_dial(void *dial)
{
	struct dial *d = dial;
	struct proxy_nodes *all = d->all;
	uint8_t secret[LINK_SECRET_BYTES];

	watch_secret(all->watch, secret);
	backend_dial(&d->node, all->conf, secret, &d->backend, &d->e);
	sodium_memzero(secret, sizeof secret);
	struct dial *first = atomic_load(&all->dialed);
	do
		d->next = first;
	while (!atomic_compare_exchange_weak(&all->dialed, &first, d));
	eventfd_write(all->wake, 1);
	return NULL;
}

static void start_dial(struct proxy_nodes *all, struct proxy_node *node)
{
	struct dial *d = malloc(sizeof *d);
	pthread_t thread;

	if (d)
		*d = (struct dial){.all = all, .node = node->seen, .begun_ms = all->now_ms};
	if (!d || thread_start(&thread, "proxy-dial", run_dial, d) != 0) {
		free(d);
		nodes_blame(all, node->seen.id, "the proxy cannot start a thread");
		return;
	}
	pthread_detach(thread);
	node->dials_n++;
}

static void keep(struct proxy_nodes *all, struct backend *take_backend)
{
	struct proxy_node *node = nodes_find(all, take_backend->node);

	if (!node || node->spare_n == NODES_SPARE_MAX) {
		backend_free(take_backend);
		return;
	}
	take_backend->endpoint.owner = NULL;
	take_backend->spare_ms = all->now_ms;
	take_backend->next = node->spare;
	node->spare = take_backend;
	node->spare_n++;
}

static void close_unusable(const struct proxy_nodes *all, struct proxy_node *node)
{
	for (struct backend **at = &node->spare, *b; (b = *at);) {
		if (is_serving(node) && !b->endpoint.hung_up && b->legacy == node->seen.legacy &&
		    all->now_ms - b->spare_ms < (b->legacy ? LEGACY_SPARE_MS : SPARE_MS)) {
			at = &b->next;
			continue;
		}
		*at = b->next;
		node->spare_n--;
		backend_free(b);
	}
}

struct backend *nodes_take(struct proxy_nodes *all, struct proxy_node *node)
{
	close_unusable(all, node);
	struct backend *b = node->spare;
	if (b) {
		node->spare = b->next;
		node->spare_n--;
	} else if (++node->wanted_n > node->dials_n && node->dials_n < NODES_DIALS_MAX) {
		start_dial(all, node);
	}
	return b;
}

void nodes_release(struct proxy_nodes *all, struct backend *take_backend)
{
	backend_send(take_backend, &(struct relay_message){.kind = RELAY_RELEASE});
	take_backend->released = true;
	keep(all, take_backend);
}

void nodes_blame(struct proxy_nodes *all, uint32_t id, const char *why)
{
	static struct log_limit limit;
	struct proxy_node *node = nodes_find(all, id);
	uint64_t left_out;

	if (!node)
		return;
	if (node->avoided_until_ms < all->now_ms + AVOID_MS)
		node->avoided_until_ms = all->now_ms + AVOID_MS;
	snprintf(all->problem, sizeof all->problem, "%s (%s): %.240s", node->seen.name,
		 node->seen.mysql, why);
	if (log_allowed(&limit, &left_out))
		log_warn("proxy", "%s (%llu similar suppressed)", all->problem,
			 (unsigned long long)left_out);
}

static void take_dial(struct proxy_nodes *all, struct dial *d)
{
	struct proxy_node *node = nodes_find(all, d->node.id);

	if (d->backend && endpoint_watch(&d->backend->endpoint, all->epoll))
		keep(all, d->backend);
	else
		backend_free(d->backend);
	if (!node)
		return;
	node->dials_n -= node->dials_n > 0;
	if (d->e.code != ERR_REFUSED)
		node->refusing_ms = 0;
	else if (!node->refusing_ms)
		node->refusing_ms = all->now_ms;
	/* A port that drops packets would otherwise delay most new clients. */
	if (d->e.code && all->now_ms - d->begun_ms >= BACKEND_DIAL_MS)
		node->avoided_until_ms = all->now_ms + BACKEND_DIAL_MS;
	if (d->e.code)
		nodes_blame(all, d->node.id, d->e.text);
}

static void take_view(struct proxy_nodes *all)
{
	struct proxy_node before[CONF_NODES_MAX];
	uint32_t before_n = all->view.nodes_n;

	memcpy(before, all->of, before_n * sizeof *before);
	watch_read(all->watch, &all->view);
	for (uint32_t i = 0; i < all->view.nodes_n; i++)
		all->of[i] = (struct proxy_node){.seen = all->view.nodes[i]};
	for (struct proxy_node *old = before; old < before + before_n; old++) {
		struct proxy_node *node = nodes_find(all, old->seen.id);
		old->seen = node ? node->seen : (struct watch_node){.state = WATCH_DOWN};
		old->wanted_n = 0;
		close_unusable(all, old);
		if (node)
			*node = *old;
	}
}

void nodes_update(struct proxy_nodes *all)
{
	take_view(all);
	for (struct dial *d = atomic_exchange(&all->dialed, NULL), *next; d; d = next) {
		next = d->next;
		take_dial(all, d);
		free(d);
	}
	for (uint32_t i = 0; i < all->view.nodes_n; i++)
		if (all->of[i].seen.state <= WATCH_BEHIND)
			all->ready_ms = all->now_ms;
}

/* --- choices --- */

/* Lower is better. A legacy node is the next to be restarted, and its sessions cannot move. */
static unsigned rank_of(const struct proxy_node *node, unsigned group)
{
	bool leads = group && node->seen.leads >> (group - 1) & 1;

	return 4 * node->seen.state + 2 * node->seen.legacy + !leads;
}

struct proxy_node *nodes_choose(struct proxy_nodes *all, unsigned group, bool legacy_will_do)
{
	struct proxy_node *best = NULL;

	for (struct proxy_node *node = all->of; node < all->of + all->view.nodes_n; node++)
		if (is_serving(node) && node->avoided_until_ms <= all->now_ms &&
		    (legacy_will_do || !node->seen.legacy) &&
		    (!best || rank_of(node, group) < rank_of(best, group)))
			best = node;
	return best;
}

struct proxy_node *nodes_choose_better(struct proxy_nodes *all, unsigned group, uint32_t id)
{
	const struct proxy_node *now = nodes_find(all, id);
	struct proxy_node *best = nodes_choose(all, group, false);

	if (!best || best->seen.state != WATCH_READY)
		return NULL;
	return !now || rank_of(best, group) < rank_of(now, group) ? best : NULL;
}

static uint64_t state_age_ms(const struct proxy_nodes *all, const struct proxy_node *node)
{
	return clock_elapsed(node->seen.since_ms, all->now_ms);
}

bool nodes_has_failed(struct proxy_nodes *all, uint32_t id, bool waiting)
{
	const struct proxy_node *node = nodes_find(all, id);

	if (!node)
		return true;
	enum watch_state state = node->seen.state;
	if (state == WATCH_READY || state == WATCH_BEHIND || state == WATCH_STOPPING)
		return false;
	uint64_t for_ms = state_age_ms(all, node);
	const struct proxy_node *other = nodes_choose(all, 0, true);
	if (other && other->seen.state <= WATCH_BEHIND && state_age_ms(all, other) >= SETTLED_MS)
		return for_ms >= (!waiting		      ? IDLE_MS
				  : state == WATCH_LEADERLESS ? ELECTION_MS
							      : SILENT_MS);
	/* A node without a leader ends statements by itself. */
	return state != WATCH_LEADERLESS && for_ms >= SILENT_MS && nodes_are_hopeless(all);
}

bool nodes_are_hopeless(const struct proxy_nodes *all)
{
	unsigned serving_n = 0, refusing_n = 0;

	for (const struct proxy_node *node = all->of; node < all->of + all->view.nodes_n; node++) {
		serving_n += is_serving(node);
		refusing_n += is_serving(node) && node->refusing_ms &&
			      all->now_ms - node->refusing_ms >= REFUSAL_MS &&
			      node->avoided_until_ms > all->now_ms;
	}
	return (serving_n && refusing_n == serving_n) ||
	       all->now_ms - all->ready_ms >= all->view.request_ms;
}
