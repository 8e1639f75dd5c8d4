#include "common/clock.h"
#include "common/rpc/conn_state.h"

#define ANSWER_US 1000000 /* time limit for the other end to report its progress */

static void send_ask(struct rpc_conn *c, uint64_t id, enum rpc_call_wish wish)
{
	struct rpc_head head = rpc_request_head(id | RPC_ASKS, RPC_CALL, ANSWER_US / 1000);
	struct rpc_head body = rpc_ask_body(id, wish);
	struct slice part = slice_of(body.data, body.n);

	/* If there is no room for the question, the request ends as if nobody had answered. */
	link_enqueue(c->link, RPC_FRAME_REQUEST,
		     &(struct link_body){slice_of(head.data, head.n), &part, 1, NULL},
		     c->link->queue_bytes_max);
}

struct rpc_pending *conn_ask(struct rpc_conn *c, struct rpc_pending *due, uint64_t now_us,
			     uint64_t *next_us)
{
	struct rpc_pending *late = NULL;

	while (due) {
		struct rpc_pending *p = due;
		due = p->next;
		bool may_go_on = !p->asked && p->working_us > now_us && c->link &&
				 atomic_load(&c->state) == CONN_UP;
		p->asked = true;
		p->due_us = now_us + ANSWER_US;
		if (!may_go_on || !pending_put(&c->table, p)) {
			p->next = late;
			late = p;
			continue;
		}
		send_ask(c, p->id, RPC_CALL_HOW);
		if (p->due_us < *next_us)
			*next_us = p->due_us;
	}
	return late;
}

struct rpc_pending *conn_handle_ask_reply(struct rpc_conn *c, const struct rpc_reply_frame *f)
{
	struct rpc_pending *p = pending_take(&c->table, f->id & ~RPC_ASKS);
	uint64_t now_us = clock_mono_us();

	if (!p)
		return NULL;
	bool works = f->status == 0 && f->body.n > 0 && f->body.p[0] == RPC_CALL_WORKS;
	if (!works || !p->asked) {
		/* !p->asked: the request was cancelled. Keep it until its own reply comes. */
		if (!p->asked && pending_put(&c->table, p))
			return NULL;
		p->next = NULL;
		return p;
	}
	p->asked = false;
	p->due_us = now_us + p->part_us < p->working_us ? now_us + p->part_us : p->working_us;
	if (!pending_put(&c->table, p)) {
		p->next = NULL;
		return p;
	}
	conn_due(c, p->due_us);
	return NULL;
}

void conn_answer_ping(struct rpc_conn *c)
{
	c->ping_answered_ms = clock_mono_ms();
	send_ask(c, RPC_PING, RPC_CALL_HOW);
	link_kick(c->link);
}

bool rpc_give_up(struct rpc_conn *c, rpc_done *done, const void *ctx)
{
	struct link *l = NULL;

	pthread_mutex_lock(&c->lock);
	const struct rpc_pending *p = pending_find(&c->table, done, ctx);
	if (p && c->link && atomic_load(&c->state) == CONN_UP) {
		l = link_ref(c->link);
		send_ask(c, p->id, RPC_CALL_END);
	}
	pthread_mutex_unlock(&c->lock);
	if (l) {
		link_kick(l);
		link_unref(l);
	}
	return l != NULL;
}
