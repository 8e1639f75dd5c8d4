/* Implements the layers below the cluster's client (common/client.h), which a simulated node uses
 * to forward requests (agent/request/forward.h): the connections of common/rpc.h and the timers of
 * common/link become events, and random numbers come from the seed. An unreachable node either
 * refuses the connection or does not answer in time. */
#include "tests/sim/agent_world.h"

#include "common/link/timer.h"
#include "common/rpc/conn.h"

#include <assert.h>
#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/random.h>

struct rpc_conn {
	struct process *p;
	uint32_t to;
};

/* A request in progress. It is in the simulator's own memory, since its sender may have died when
 * the answer arrives. */
struct sending {
	struct sending *next, **at;
	struct process *p;
	uint64_t incarnation;
	rpc_done *done;
	void *ctx;
	int status;
	struct buf body;
};

static void sending_free(struct sending *s)
{
	*s->at = s->next;
	if (s->next)
		s->next->at = s->at;
	buf_done(&s->body);
	free(s);
}

void conns_done(struct process *p)
{
	while (p->sendings)
		sending_free(p->sendings);
}

static void do_answer(struct process *p, void *arg)
{
	struct sending *s = arg;

	(void)p;
	s->done(s->ctx, s->status, buf_slice(&s->body));
}

static void fire_answer(struct world *w, struct event *ev)
{
	struct sending *s = ev->p;
	struct process *p = s->p;

	if (p->node && p->incarnation == s->incarnation && process_paused(p)) {
		ev->at_us = p->paused_until_us + world_random(w, 500);
		event_push(w, ev);
		return;
	}
	event_free(ev);
	if (p->node && p->incarnation == s->incarnation && process_enter(p, do_answer, s))
		process_schedule(p);
	sending_free(s);
}

static void told(void *ctx, const struct answer *a)
{
	struct sending *s = ctx;
	struct event *ev = event_new(world, fire_answer, 1);

	s->status = s->p->line_down && !world->calm ? ERR_CLOSED : a->status;
	buf_append(&s->body, a->body.p, a->body.n);
	ev->p = s;
	event_push(world, ev);
}

static bool reaches(const struct rpc_conn *c)
{
	const struct world *w = c->p->world;

	return c->to == c->p->id || (w->nodes[c->to - 1].node && net_reaches(w, c->p->id, c->to) &&
				     net_reaches(w, c->to, c->p->id));
}

int rpc_start(struct rpc_conn *c, unsigned method, const struct slice *parts, size_t n,
	      uint32_t timeout_ms, rpc_done *done, void *ctx, struct err *e)
{
	struct process *p = c->p;
	struct buf body;

	if (!reaches(c))
		return err_set(e, ERR_UNREACHABLE, "node %u cannot be reached", c->to);
	struct memory *before = process_leave();
	struct sending *s = calloc(1, sizeof *s);
	assert(s);
	*s = (struct sending){.next = p->sendings,
			      .at = &p->sendings,
			      .p = p,
			      .incarnation = p->incarnation,
			      .done = done,
			      .ctx = ctx};
	if (s->next)
		s->next->at = &s->next;
	p->sendings = s;
	buf_init(&s->body, SQL_ANSWER_BYTES_MAX);
	buf_init(&body, SQL_REQUEST_BYTES_MAX);
	for (size_t i = 0; i < n; i++)
		buf_append(&body, parts[i].p, parts[i].n);
	rpc_ask(p->world, c->to, method, &body, timeout_ms, told, s);
	buf_done(&body);
	process_back(before);
	return 0;
}

int conn_call(struct process *p, uint32_t to, unsigned method, struct slice body,
	      uint32_t timeout_ms, rpc_done *done, void *ctx, struct err *e)
{
	return rpc_start(&(struct rpc_conn){p, to}, method, &body, 1, timeout_ms, done, ctx, e);
}

int rpc_start_long(struct rpc_conn *c, unsigned method, const struct slice *parts, size_t n,
		   uint32_t timeout_ms, uint32_t working_ms, rpc_done *done, void *ctx,
		   struct err *e)
{
	(void)working_ms;
	return rpc_start(c, method, parts, n, timeout_ms, done, ctx, e);
}

bool rpc_give_up(struct rpc_conn *c, rpc_done *done, const void *ctx)
{
	(void)c;
	(void)done;
	(void)ctx;
	return false;
}

int rpc_conn_new(struct rpc_conn **ret_conn, struct hub *h, const char *address,
		 const struct link_identity *expect, rpc_conn_state *state, void *ctx,
		 struct err *e)
{
	struct rpc_conn *c = calloc(1, sizeof *c);
	unsigned port = 0;

	(void)h, (void)expect, (void)state, (void)ctx, (void)e;
	assert(c && sscanf(address, "127.0.0.1:%u", &port) == 1 && port > 8000);
	*c = (struct rpc_conn){world->at_work, port - 8000};
	*ret_conn = c;
	return 0;
}

bool rpc_conn_is_up(const struct rpc_conn *c)
{
	return reaches(c);
}

bool rpc_conn_peer(const struct rpc_conn *c, struct link_identity *ret_peer)
{
	*ret_peer = (struct link_identity){.kind = LINK_NODE, .node_id = c->to};
	return true;
}

void rpc_conn_expire(struct rpc_conn *c, rpc_done *done, const void *ctx, uint32_t left_ms)
{
	(void)c, (void)done, (void)ctx, (void)left_ms;
}

void rpc_conn_nudge(struct rpc_conn *c)
{
	(void)c;
}

/* Nothing to do: a node's client ends with its process. */
void rpc_conn_stop(struct rpc_conn *c)
{
	(void)c;
}

void rpc_conn_free(struct rpc_conn *c)
{
	free(c);
}

int rpc_wait(struct rpc_conn *c, unsigned method, struct slice body, uint32_t timeout_ms,
	     struct buf *ret_body, struct err *e)
{
	(void)c, (void)method, (void)body, (void)timeout_ms, (void)ret_body;
	assert(!"nothing waits in a simulated node");
	return err_set(e, ERR_UNSUPPORTED, "simulated");
}

/* --- timers: `at` distinguishes one setting from the next --- */

int hub_timer_init(struct hub_timers *ts, struct hub_timer *t, void (*fire)(void *ctx), void *ctx,
		   struct err *e)
{
	(void)ts, (void)e;
	*t = (struct hub_timer){.fire = fire, .ctx = ctx};
	return 0;
}

static void do_timer(struct process *p, void *arg)
{
	struct event *ev = arg;
	struct hub_timer *t = ev->p;

	(void)p;
	if (t->at != ev->a)
		return;
	t->at = 0;
	t->fire(t->ctx);
}

static void fire_timer(struct world *w, struct event *ev)
{
	struct process *p = &w->nodes[ev->node - 1];

	if (p->node && p->incarnation == ev->incarnation && process_paused(p)) {
		ev->at_us = p->paused_until_us + world_random(w, 500);
		event_push(w, ev);
		return;
	}
	if (p->node && p->incarnation == ev->incarnation && process_enter(p, do_timer, ev))
		process_schedule(p);
	event_free(ev);
}

void hub_timer_set(struct hub_timers *ts, struct hub_timer *t, uint64_t due_us)
{
	struct process *p = world->at_work;
	struct memory *before = process_leave();
	struct event *ev = event_new(p->world, fire_timer, 1);
	uint64_t at_us = process_true_us(p, due_us);

	(void)ts;
	if (at_us > ev->at_us)
		ev->at_us = at_us;
	ev->node = p->id;
	ev->incarnation = p->incarnation;
	ev->a = t->at = ++p->timers;
	ev->p = t;
	event_push(p->world, ev);
	process_back(before);
}

void hub_timer_hasten(struct hub_timers *ts, struct hub_timer *t)
{
	if (t->at)
		hub_timer_set(ts, t, 0);
}

void hub_timer_done(struct hub_timers *ts, struct hub_timer *t)
{
	(void)ts;
	t->at = 0;
}

/* --- libsodium's random numbers --- */

void randombytes_buf(void *const to, const size_t size)
{
	uint8_t *at = to;

	if (!world) {
		ssize_t got = getrandom(to, size, 0);
		assert(got == (ssize_t)size);
		return;
	}
	for (size_t i = 0; i < size; i++)
		at[i] = (uint8_t)sim_prng_next(&world->prng);
}

uint32_t randombytes_uniform(const uint32_t below)
{
	uint64_t n;

	randombytes_buf(&n, sizeof n);
	return below ? (uint32_t)(n % below) : 0;
}
