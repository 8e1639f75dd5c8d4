/* Opens links between simulated nodes: the hub and link_dial of common/link.h. A node accepts the
 * peers that its trust callback allows. A node that is down refuses at once; one that is
 * partitioned off or paused does not answer. */
#include "tests/sim/agent_link.h"

#include <assert.h>
#include <stdio.h>
#include <stdlib.h>

struct hub {
	struct process *p;
	bool (*trust)(void *ctx, struct link_identity *claimed, enum link_purpose purpose);
	void *trust_ctx;
};

static struct link *link_make(struct connection *c, unsigned side, struct process *p,
			      const struct link_events *ev, const struct link_identity *peer)
{
	struct link *l = calloc(1, sizeof *l);

	assert(l);
	*l = (struct link){.c = c, .side = side, .p = p, .refs = 1, .ev = *ev, .peer = *peer};
	return l;
}

struct accepting {
	struct connection *c;
	bool refused;
};

static void do_accept(struct process *p, void *arg)
{
	struct accepting *a = arg;
	struct hub *h = p->node->service.hub;
	struct link_identity who = {.kind = LINK_NODE, .node_id = a->c->ends[0].node};

	who.key[0] = (uint8_t)who.node_id;
	snprintf(who.name, sizeof who.name, "n%u", who.node_id);
	a->refused = !h->trust(h->trust_ctx, &who, LINK_STREAM);
	if (a->refused)
		return;
	struct link *l = link_make(a->c, 1, p, net_stream_events(p), &who);
	l->open = true;
	a->c->ends[1].link = l;
	l->ev.opened(l->ev.ctx, l);
}

static void accepted(struct world *w, struct connection *c, struct process *p)
{
	struct accepting a = {.c = c};

	c->ends[1].incarnation = p->incarnation;
	world_trace(w, "node %u: node %u follows it", p->id, c->ends[0].node);
	world_note(w, p->id, 960);
	bool alive = process_enter(p, do_accept, &a);
	if (a.refused)
		link_close_in(w, c, 0, ERR_AUTH, "turned away", 200);
	else
		link_put(w, c, 1, link_frame(FRAME_OPENED, 0, 0), 0);
	if (!alive && !a.refused)
		link_close_in(w, c, 0, ERR_CLOSED, "the other end died", 400);
	if (alive)
		process_schedule(p);
}

static void fire_dial(struct world *w, struct event *ev)
{
	struct connection *c = ev->p;
	struct process *p = &w->nodes[c->ends[1].node - 1];

	if (!link_process(w, &c->ends[0]) || !c->ends[0].link || c->ends[0].link->closing) {
		event_free(ev);
		return;
	}
	bool late = w->now_us > c->begun_us + LINK_DIAL_US;
	if (!late && (link_is_cut(w, c, 0) || link_is_cut(w, c, 1) ||
		      (p->node && (p->opening || process_paused(p))))) {
		ev->at_us = w->now_us + world_between(w, 20000, 100000);
		event_push(w, ev);
		return;
	}
	event_free(ev);
	if (late)
		link_close_in(w, c, 0, ERR_TIMEOUT, "it does not answer", 1);
	else if (!p->node)
		link_close_in(w, c, 0, ERR_UNREACHABLE, "it is down", 200);
	else
		accepted(w, c, p);
}

static struct connection *connection_new(struct process *p, uint32_t to)
{
	struct world *w = p->world;
	struct connection *c = calloc(1, sizeof *c);

	assert(c);
	*c = (struct connection){
		.next = w->connections,
		.ends = {{.node = p->id, .incarnation = p->incarnation}, {.node = to}},
		.begun_us = w->now_us,
		.account = account_new(w),
	};
	w->connections = c;
	for (unsigned i = 0; i < 2; i++)
		link_way_clear(&c->ways[i]);
	struct event *dial = event_new(w, fire_dial, p->spent_us + world_delay(w, 300));
	dial->node = to;
	dial->p = c;
	event_push(w, dial);
	struct event *watch = event_new(w, link_fire_watch, LINK_WATCH_US);
	watch->node = p->id;
	watch->p = c;
	event_push(w, watch);
	return c;
}

int link_dial(struct hub *h, const char *address, enum link_purpose purpose,
	      const struct link_identity *expect, const struct link_events *ev,
	      struct link **ret_link, struct err *e)
{
	unsigned port;

	(void)e;
	assert(purpose == LINK_STREAM);
	assert(sscanf(address, "127.0.0.1:%u", &port) == 1 && port == 7000 + expect->node_id);
	struct memory *before = process_leave();
	struct connection *c = connection_new(h->p, expect->node_id);
	world_trace(h->p->world, "node %u: dials node %u to follow it", h->p->id, expect->node_id);
	process_back(before);
	struct link *l = link_make(c, 0, h->p, ev, expect);
	c->ends[0].link = *ret_link = link_ref(l);
	return 0;
}

int hub_new(struct hub **ret_hub, const struct hub_options *o, struct err *e)
{
	struct hub *h = calloc(1, sizeof *h);

	(void)e;
	assert(h);
	*h = (struct hub){world->at_work, o->trust, o->trust_ctx};
	*ret_hub = h;
	return 0;
}

/* A simulated call has no connection to close. It ends with its timeout. */
void hub_hang_up(struct hub *h, uint32_t node_id)
{
	(void)h, (void)node_id;
}

/* Only `drover fault` uses it, which the simulator's own faults replace. */
void hub_lose(struct hub *h, hub_loses *loses, void *ctx)
{
	(void)h, (void)loses, (void)ctx;
	assert(!"a simulated node gets no such faults");
}
