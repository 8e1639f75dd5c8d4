/* Implements the serving side of common/rpc.h, and the other parts of common/link.h that a node
 * uses, for simulated nodes: requests and answers are events. */
#include "agent/node/registration.h"
#include "agent/request/base/local_api.h"
#include "agent/request/base/service.h"
#include "agent/request/calls.h"
#include "agent/store/merge/merge.h"
#include "common/link/rekey.h"
#include "tests/sim/agent_world.h"

#include <assert.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* One request of the simulator, whose outcome is reported exactly once. */
struct ask {
	unsigned refs; /* held by the timer, and by the request or its answer in transit */
	bool done_told;
	void (*done)(void *ctx, const struct answer *a);
	void *ctx;
};

struct rpc_call {
	atomic_bool ended; /* never */
	struct process *p;
	struct rpc_call *next, **at;
	struct ask *ask;
	unsigned method;
	uint64_t until_us;
	uint64_t forbidden; /* of mending_forbids() */
	struct buf body;
	struct local_request local;
};

static void ask_unref(struct ask *k)
{
	if (--k->refs == 0)
		free(k);
}

static void tell(struct ask *k, int status, struct slice body)
{
	struct answer a = {status, body};

	if (k->done_told)
		return;
	k->done_told = true;
	k->done(k->ctx, &a);
}

static void fire_answer(struct world *w, struct event *ev)
{
	(void)w;
	tell(ev->p, (int)(int64_t)ev->a, buf_slice(&ev->body));
	ask_unref(ev->p);
	event_free(ev);
}

/* Takes over the reference of the message in transit. */
static void answer_in(struct world *w, struct ask *k, uint64_t us, int status, struct slice body)
{
	struct event *ev = event_new(w, fire_answer, us);

	ev->p = k;
	ev->a = (uint64_t)(int64_t)status;
	buf_append(&ev->body, body.p, body.n);
	event_push(w, ev);
}

static uint64_t way_us(struct world *w)
{
	return world_delay(w, 100);
}

static void call_free(struct rpc_call *c)
{
	*c->at = c->next;
	if (c->next)
		c->next->at = c->at;
	buf_done(&c->body);
	free(c);
}

static void local_done(void *ctx, int status, struct slice body)
{
	rpc_reply(ctx, status, body);
}

static void do_call(struct process *p, void *arg)
{
	struct rpc_call *c = arg;

	if (c->method == RPC_SQL)
		c->forbidden = mending_forbids(p, buf_slice(&c->body));
	if (c->method != RPC_LOCAL) {
		service_call(&p->node->service, c);
		return;
	}
	c->local = (struct local_request){.user = "sim",
					  .role = LINK_ROLE_ADMIN,
					  .body = buf_slice(&c->body),
					  .done = local_done,
					  .ctx = c};
	local_sql(&p->node->service, &c->local);
}

static void fire_call(struct world *w, struct event *ev)
{
	struct process *p = &w->nodes[ev->node - 1];
	struct ask *k = ev->p;

	if (p->node && process_paused(p)) {
		ev->at_us = p->paused_until_us + world_random(w, 500);
		event_push(w, ev);
		return;
	}
	if (!p->node || p->opening) {
		answer_in(w, k, way_us(w), ERR_UNREACHABLE, slice_str("the node is down"));
		event_free(ev);
		return;
	}
	struct rpc_call *c = calloc(1, sizeof *c);
	assert(c);
	*c = (struct rpc_call){.p = p,
			       .next = p->calls,
			       .at = &p->calls,
			       .ask = k,
			       .method = (unsigned)ev->a,
			       .until_us = ev->b,
			       .body = ev->body};
	if (c->next)
		c->next->at = &c->next;
	p->calls = c;
	buf_init(&ev->body, 0);
	event_free(ev);
	world_note(w, p->id, 600 + c->method);
	if (process_enter(p, do_call, c))
		process_schedule(p);
}

static void fire_timeout(struct world *w, struct event *ev)
{
	(void)w;
	tell(ev->p, ERR_TIMEOUT, slice_str("no answer in time"));
	ask_unref(ev->p);
	event_free(ev);
}

void rpc_ask(struct world *w, uint32_t node, unsigned method, const struct buf *body,
	     uint32_t timeout_ms, void (*done)(void *ctx, const struct answer *a), void *ctx)
{
	struct ask *k = calloc(1, sizeof *k);
	struct event *ev = event_new(w, fire_call, way_us(w));
	struct event *timer = event_new(w, fire_timeout, timeout_ms * 1000ull);

	assert(k);
	*k = (struct ask){.refs = 2, .done = done, .ctx = ctx};
	timer->p = k;
	event_push(w, timer);
	ev->node = node;
	ev->p = k;
	ev->a = method;
	ev->b = timer->at_us;
	buf_append(&ev->body, body->data, body->len);
	if (world_chance(w, w->weather.client_loss)) {
		/* The request is lost. */
		if (world_chance(w, 500))
			answer_in(w, k, way_us(w), ERR_CLOSED, slice_str("the connection broke"));
		else
			ask_unref(k);
		event_free(ev);
		return;
	}
	event_push(w, ev);
}

void rpc_drop(struct event *ev)
{
	if (ev->fire == fire_answer || ev->fire == fire_timeout || ev->fire == fire_call)
		ask_unref(ev->p);
}

unsigned rpc_call_method(const struct rpc_call *c)
{
	return c->method;
}

struct slice rpc_call_body(const struct rpc_call *c)
{
	return buf_slice(&c->body);
}

const struct link_identity *rpc_call_peer(const struct rpc_call *c)
{
	static const struct link_identity admin = {
		.kind = LINK_USER, .name = "sim", .role = LINK_ROLE_ADMIN};
	static const struct link_identity node = {
		.kind = LINK_NODE, .name = "replica", .role = LINK_ROLE_NODE};

	/* Only nodes send merges. */
	return c->body.len && memmem(c->body.data, c->body.len, MERGE_STATEMENT,
				     strlen(MERGE_STATEMENT))
		       ? &node
		       : &admin;
}

const atomic_bool *rpc_call_ended(const struct rpc_call *c)
{
	return &c->ended;
}

/* Simulated clients have no links, so their transactions end only at the idle timeout. */
struct presence *rpc_call_presence(const struct rpc_call *c)
{
	(void)c;
	return NULL;
}

void rpc_call_works(struct rpc_call *c, bool works)
{
	(void)c;
	(void)works;
}

int64_t rpc_call_left_ms(const struct rpc_call *c)
{
	return ((int64_t)c->until_us - (int64_t)c->p->world->now_us) / 1000;
}

void rpc_reply(struct rpc_call *c, int status, struct slice body)
{
	struct process *p = c->p;
	struct world *w = p->world;
	struct memory *before = process_leave();

	process_effect(p, EFFECT_REPLY, false);
	if (status == 0)
		mending_check_response(p, c->forbidden, body);
	world_note_bytes(w, body.p, body.n);
	if (world_chance(w, w->weather.client_loss)) {
		if (world_chance(w, 500))
			answer_in(w, c->ask, way_us(w), ERR_CLOSED,
				  slice_str("the connection broke"));
		else
			ask_unref(c->ask);
	} else {
		answer_in(w, c->ask, p->spent_us + way_us(w), status, body);
	}
	call_free(c);
	process_effect(p, EFFECT_REPLY, true);
	process_back(before);
}

void rpc_process_died(struct process *p)
{
	while (p->calls) {
		struct ask *k = p->calls->ask;
		if (world_chance(p->world, 800))
			answer_in(p->world, k, way_us(p->world), ERR_CLOSED,
				  slice_str("the node died"));
		else
			ask_unref(k);
		call_free(p->calls);
	}
}

/* --- parts that a node without threads never uses --- */

void rpc_reply_and_keep(struct rpc_call *c, struct slice body)
{
	(void)c;
	(void)body;
	abort();
}

void rpc_call_free(struct rpc_call *c)
{
	(void)c;
	abort();
}

int rpc_server_new(struct rpc_server **ret_server, struct hub *h, const char *address,
		   rpc_handler *handler, rpc_batch_end *batch_end, void *ctx, struct err *e)
{
	(void)h;
	(void)address;
	(void)handler;
	(void)batch_end;
	(void)ctx;
	(void)ret_server;
	assert(!"a simulated node runs no threads");
	return err_set(e, ERR_UNSUPPORTED, "simulated");
}

/* Only the disk monitor calls it, which a simulated node does not run. */
void rpc_server_abandon(struct rpc_server *s, unsigned method, uint32_t age_ms)
{
	(void)s, (void)method, (void)age_ms;
	abort();
}

void rpc_server_guard(struct rpc_server *s, rpc_guard *guard)
{
	(void)s;
	(void)guard;
}

void rpc_publish(struct rpc_server *s, const char *topic, struct slice item)
{
	(void)s;
	(void)topic;
	(void)item;
}

bool rpc_has_subscribers(struct rpc_server *s, const char *topic)
{
	(void)s;
	(void)topic;
	return false;
}

int key_load(const char *path, uint8_t *ret_secret, uint8_t *ret_public, struct err *e)
{
	(void)path;
	(void)e;
	memset(ret_secret, 0, LINK_SECRET_BYTES);
	memset(ret_public, 0, LINK_KEY_BYTES);
	return 0;
}

void link_hold(void)
{
}

void link_release(void)
{
}

void hub_stats(const struct hub *h, struct hub_stats *ret_stats)
{
	(void)h;
	*ret_stats = (struct hub_stats){0};
}

int hub_renew(struct hub *h, const uint8_t *secret, const char *authority, const char *certificate,
	      struct err *e)
{
	(void)h;
	(void)secret;
	(void)authority;
	(void)certificate;
	return err_set(e, ERR_UNSUPPORTED, "simulated");
}

int hub_set_former(struct hub *h, const uint8_t *secret, const char *authority,
		   const char *certificate, struct err *e)
{
	return hub_renew(h, secret, authority, certificate, e);
}

void hub_judge_all(struct hub *h)
{
	(void)h;
}

void hub_judge_again(struct hub *h)
{
	(void)h;
}

int key_from_hex(const char *hex, uint8_t *ret_public, struct err *e)
{
	(void)hex;
	(void)ret_public;
	return err_set(e, ERR_INVALID, "simulated");
}

void key_to_hex(const uint8_t *public_key, char *ret_hex)
{
	(void)public_key;
	memset(ret_hex, '0', 2 * LINK_KEY_BYTES);
	ret_hex[2 * LINK_KEY_BYTES] = 0;
}

/* Simulated nodes never change their addresses, and have no background thread that would register
 * them. */
int registration_new(struct registration **ret_registration, struct node *node, struct err *e)
{
	(void)node;
	(void)e;
	*ret_registration = NULL;
	return 0;
}

void registration_step(struct registration *h, uint64_t now_ms)
{
	(void)h;
	(void)now_ms;
}
