#include "tests/sim/agent_session.h"

#include <assert.h>
#include <stdlib.h>

#define TRY_MS 800
#define LOCAL_MS 5000 /* the node itself gives up earlier */
#define BACKOFF_MIN_US 5000
#define BACKOFF_MAX_US 200000

void session_init(struct session *s, struct world *w, uint64_t id)
{
	*s = (struct session){.w = w, .id = id, .node = 1 + (uint32_t)world_random(w, w->nodes_n)};
	buf_init(&s->body, 1u << 20);
}

void session_done(struct session *s)
{
	buf_done(&s->body);
}

/* May the request be sent again? All steps of a transaction but the last would be executed
 * twice. */
static bool resendable(const struct session *s)
{
	return s->step == SQL_STEP_NONE || s->step == SQL_STEP_COMMIT;
}

static void finish(struct session *s, int status, const struct sql_answer *a)
{
	s->busy = false;
	if (s->maybe_done && status != 0 && !resendable(s))
		status = ERR_CONFLICT; /* the client abandons the transaction */
	else if (s->maybe_done && status != 0 &&
		 !(s->step == SQL_STEP_COMMIT && status == ERR_CONFLICT))
		status = ERR_UNKNOWN_OUTCOME;
	s->done(s, status, a);
}

static void answered(void *ctx, const struct answer *a);
static void try_now(struct session *s);

static void answered_nobody(void *ctx, const struct answer *a)
{
	(void)ctx;
	(void)a;
}

static void fire_twin(struct world *w, struct event *ev)
{
	rpc_ask(w, ev->node, RPC_SQL, &ev->body, TRY_MS, answered_nobody, NULL);
	event_free(ev);
}

/* Simulates a connection that breaks, so that the client repeats the request on a new one. The
 * first copy arrives at once or late. */
static void say_twice(struct session *s)
{
	struct event *ev = event_new(s->w, fire_twin,
				     world_chance(s->w, 500) ? 1 : world_random(s->w, 3000000));

	s->maybe_done |= s->write;
	ev->node = s->node;
	buf_append(&ev->body, s->body.data, s->body.len);
	event_push(s->w, ev);
}

/* Clients of HTTP and MySQL ask one node, which forwards what it cannot do itself, and they trust
 * its answer: any error but an unknown outcome means that the request was certainly not
 * executed. */
static void local_answered(void *ctx, const struct answer *a)
{
	struct session *s = ctx;
	struct sql_answer sql = {.status = a->status};
	bool decoded = a->status == 0 && sql_answer_decode(a->body, &sql);

	assert(a->status || decoded);
	s->by_local_api = false;
	if (a->status == ERR_UNREACHABLE && !s->local_only) {
		try_now(s);
		return;
	}
	s->maybe_done = s->write && (a->status == ERR_CLOSED || a->status == ERR_TIMEOUT);
	if (sql.status == 0 && sql.index > s->min_index)
		s->min_index = sql.index;
	switch (sql.status) {
	case 0:
	case ERR_UNKNOWN_OUTCOME:
	case ERR_SQL:
	case ERR_NOT_FOUND:
	case ERR_EXISTS:
	case ERR_REFUSED:
		finish(s, sql.status, &sql);
		break;
	default:
		finish(s, ERR_TIMEOUT, &sql);
		break;
	}
}

static void try_now(struct session *s)
{
	if (s->by_local_api) {
		rpc_ask(s->w, s->node, RPC_LOCAL, &s->body, LOCAL_MS, local_answered, s);
		return;
	}
	if (!s->w->calm && resendable(s) && world_chance(s->w, s->w->weather.client_loss / 2))
		say_twice(s);
	rpc_ask(s->w, s->node, RPC_SQL, &s->body, TRY_MS, answered, s);
}

static void fire_retry(struct world *w, struct event *ev)
{
	struct session *s = ev->p;

	event_free(ev);
	if (w->now_us >= s->deadline_us)
		finish(s, resendable(s) ? ERR_TIMEOUT : ERR_CONFLICT, NULL);
	else
		try_now(s);
}

static void later(struct session *s, bool at_once)
{
	if (s->maybe_done && !resendable(s)) {
		finish(s, ERR_CONFLICT, NULL);
		return;
	}
	uint64_t us = at_once ? 1 : s->backoff_us / 2 + world_random(s->w, s->backoff_us / 2 + 1);
	struct event *ev = event_new(s->w, fire_retry, us);

	if (!at_once && s->backoff_us < BACKOFF_MAX_US)
		s->backoff_us *= 2;
	ev->p = s;
	event_push(s->w, ev);
}

static void other_node(struct session *s)
{
	if (!s->pinned)
		s->node = 1 + (uint32_t)world_random(s->w, s->w->nodes_n);
}

static void settle(struct session *s, const struct sql_answer *a)
{
	/* The error may have cost the snapshot its transaction's rows, so it is not retried. */
	if (a->status && s->flags & SQL_SNAPSHOT) {
		finish(s,
		       a->status == ERR_SQL || a->status == ERR_OUTDATED ? a->status : ERR_CONFLICT,
		       a);
		return;
	}
	switch (a->status) {
	case 0:
		if (a->index > s->min_index)
			s->min_index = a->index;
		s->maybe_done = false;
		finish(s, 0, a);
		return;
	case ERR_NOT_LEADER:
		if (a->leader_id != 0 && a->leader_id != s->node && !s->pinned) {
			s->node = a->leader_id;
			later(s, world_chance(s->w, 800));
			return;
		}
		other_node(s);
		break;
	case ERR_UNKNOWN_OUTCOME:
	case ERR_CLOSED:
	case ERR_TIMEOUT:
		s->maybe_done |= s->write;
		other_node(s);
		break;
	case ERR_BUSY:
	case ERR_NO_QUORUM:
	case ERR_STALE:
	case ERR_DISK_FULL:
	case ERR_UNREACHABLE:
		other_node(s);
		break;
	case ERR_IO:
	case ERR_NOMEM:
		/* Only this node has the problem. */
		other_node(s);
		break;
	default:
		/* A filtered replica may not have the table, which the client cannot know. A
		 * damaged leader reports the damage if it sees no better node. */
		if (!replica_is_filtered(&s->w->nodes[s->node - 1]) &&
		    !(a->status == ERR_CORRUPT && s->w->spread)) {
			finish(s, a->status, a);
			return;
		}
		other_node(s);
		break;
	}
	later(s, false);
}

static void answered(void *ctx, const struct answer *a)
{
	struct session *s = ctx;
	struct sql_answer sql;

	if (a->status == 0) {
		bool sound = sql_answer_decode(a->body, &sql);
		assert(sound);
		settle(s, &sql);
		return;
	}
	if (a->status != ERR_UNREACHABLE && a->status != ERR_BUSY)
		s->maybe_done |= s->write;
	other_node(s);
	later(s, false);
}

void session_ask(struct session *s, const char *namespace, enum sql_mode mode, enum sql_level level,
		 const struct session_statement *statements, unsigned n, uint64_t timeout_us,
		 session_callback *done)
{
	struct sql_request head = {
		.namespace = slice_str(namespace),
		.mode = mode,
		.level = level,
		.timeout_ms = 0,
		.min_index = s->min_index,
		.flags = s->flags,
		.wait_ms = s->wait_ms,
		.context = s->context,
		.step = s->step,
		.transaction = s->transaction,
	};
	struct sql_writer writer;

	assert(!s->busy);
	s->busy = true;
	s->write = mode != SQL_READ;
	s->maybe_done = false;
	/* Filtered replicas would answer that filtered data does not exist, so they are not asked
	 * this way. */
	s->by_local_api = s->local_only || (s->step == SQL_STEP_NONE && !s->pinned &&
					    !replica_is_filtered(&s->w->nodes[s->node - 1]) &&
					    world_chance(s->w, 300));
	s->deadline_us = s->w->now_us + timeout_us;
	s->backoff_us = BACKOFF_MIN_US;
	s->done = done;
	if (s->write || s->step != SQL_STEP_NONE)
		head.client = s->id;
	if (s->write && resendable(s))
		head.sequence = ++s->sequence;
	buf_clear(&s->body);
	sql_request_begin(&writer, &s->body, &head, n);
	for (unsigned i = 0; i < n; i++)
		sql_request_add(&writer, slice_str(statements[i].text), statements[i].params,
				statements[i].params_n);
	assert(buf_ok(&s->body));
	try_now(s);
}
