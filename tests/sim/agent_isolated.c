/* Transactions with isolation levels, in some of the worlds: clients run random statements on a few
 * rows, and agent_model.h checks the results.
 *
 * They use the protocol as a MySQL session does (agent/mysql/session/transaction), with snapshots
 * on any voter. Some disappear or roll back. In a last round without faults none disappears, so a
 * lock wait that times out there is a missed wakeup or an undetected deadlock.
 */
#include "tests/sim/agent_model.h"
#include "tests/sim/agent_session.h"

#include <assert.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define SPACE "isolated"
#define CLIENTS 4
#define ASK_US 1000000
#define BYTES_MAX 65536
#define LAST_ROUND 6	 /* transactions of each client */
#define LAST_WAIT_MS 550 /* for locks in the last round; the session gives up soon after */

struct client {
	struct session leader, local; /* local: the node with the snapshot */
	struct model_transaction *t;  /* NULL: between transactions */
	struct model_op op;	      /* the current statement */
	unsigned ops_left, transactions_left;
	bool open;	  /* on the leader */
	uint64_t records; /* that the snapshot has been given */
	struct buf read_log, context;
	size_t sent_bytes; /* of read_log */
};

struct isolated {
	struct client clients[CLIENTS];
	struct session setup;
	bool has_namespace, last_round;
	uint32_t group;
	uint64_t think_us;
	struct model_transaction *transactions;
};

static void fire_next(struct world *w, struct event *ev);
static void answered(struct session *s, int status, const struct sql_answer *a);

static struct client *client_of(const struct session *s)
{
	return &s->w->isolated->clients[s->id % CLIENTS];
}

static uint64_t commit_index(const struct world *w)
{
	return check_commit_index(w, w->isolated->group);
}

static void think(struct client *c)
{
	struct world *w = c->leader.w;
	uint64_t us = w->isolated->think_us;
	struct event *ev =
		event_new(w, fire_next, w->calm ? world_random(w, us) : world_delay(w, us));

	ev->p = c;
	event_push(w, ev);
}

/* --- requests --- */

static struct model_op choose(const struct client *c)
{
	static const enum model_op_kind kinds[] = {
		OP_UPDATE,    OP_UPDATE,     OP_UPDATE, OP_DELETE, OP_INSERT, OP_INSERT_IF_EMPTY,
		OP_FOR_SHARE, OP_FOR_UPDATE, OP_READ,	OP_READ,   OP_READ,   OP_READ,
		OP_READ};
	struct world *w = c->leader.w;
	struct model_op op = {.window.from = commit_index(w)};

	do
		op.kind = kinds[world_random(w, sizeof kinds / sizeof *kinds)];
	while (c->t->autocommit && op.kind < OP_UPDATE);
	if (c->open && world_chance(w, 40))
		op.kind = OP_UNDO;
	if (!c->t->autocommit && !c->t->ops_n && world_chance(w, 500))
		op.kind = OP_READ;
	op.value = 1 + (int64_t)world_random(w, 1000000000);
	op.first = op.last = (unsigned)world_random(w, MODEL_KEYS);
	if (op.kind != OP_INSERT)
		op.last +=
			(unsigned)world_random(w, MODEL_TABLE_KEYS - op.first % MODEL_TABLE_KEYS);
	return op;
}

static void put_sql(const struct model_op *op, char *text, size_t size)
{
	const char *where = op->first == op->last ? "k = ?1" : "k BETWEEN ?1 AND ?2";
	unsigned table = op->first / MODEL_TABLE_KEYS;

	if (op->kind == OP_UNDO)
		snprintf(text, size, "ROLLBACK TO " ISOLATION_START_SAVEPOINT);
	else if (op->kind == OP_UPDATE)
		snprintf(text, size, "UPDATE t%u SET v = v + ?3 WHERE %s RETURNING k, v", table,
			 where);
	else if (op->kind == OP_DELETE)
		snprintf(text, size, "DELETE FROM t%u WHERE %s RETURNING k, v", table, where);
	else if (op->kind == OP_INSERT)
		snprintf(text, size, "INSERT INTO t%u VALUES(?1, ?3) RETURNING k, v", table);
	else if (op->kind == OP_INSERT_IF_EMPTY)
		snprintf(text, size,
			 "INSERT INTO t%u SELECT ?1, ?3 WHERE NOT EXISTS "
			 "(SELECT 1 FROM t%u WHERE %s) RETURNING k, v",
			 table, table, where);
	else
		snprintf(text, size, "SELECT k, v FROM t%u WHERE %s", table, where);
}

static void send_statement(struct client *c, struct session *s, session_callback *done)
{
	const struct model_op *op = &c->op;
	struct value params[] = {value_int(op->first), value_int(op->last), value_int(op->value)};
	enum sql_mode mode = op->kind == OP_READ    ? SQL_READ
			     : op->kind < OP_UPDATE ? SQL_AUTO
						    : SQL_WRITE;
	char text[160];

	put_sql(op, text, sizeof text);
	unsigned n = strstr(text, "?3") ? 3 : strstr(text, "?2") ? 2 : strstr(text, "?1") ? 1 : 0;
	world_trace(s->w,
		    "isolated %" PRIu64 ".%" PRIu64 ": step %d, flags %#x: %s (%u, %u, %" PRId64
		    ")",
		    s->id, c->t->number, s->step, s->flags, text, op->first, op->last, op->value);
	session_ask(s, SPACE, mode, s == &c->local && !s->step ? SQL_LINEARIZABLE : SQL_SESSION,
		    &(struct session_statement){text, params, n}, 1, ASK_US, done);
}

static void set_context(struct client *c, struct session *s, struct isolation_context context)
{
	buf_clear(&c->context);
	isolation_context_put(&c->context, &context);
	s->context = buf_slice(&c->context);
	s->flags |= SQL_CONTEXT;
}

static struct session *at_local(struct client *c, enum sql_step step, uint32_t flags)
{
	c->local.step = step;
	c->local.flags = flags | (step ? SQL_SNAPSHOT : 0);
	return &c->local;
}

static struct session *at_leader(struct client *c, enum sql_step step, uint32_t flags)
{
	struct session *s = &c->leader;
	struct slice reads = slice_str("");

	if (step == SQL_STEP_FIRST) {
		s->transaction++;
		c->sent_bytes = 0;
	}
	s->step = step;
	s->flags = flags | isolation_flags(c->t->level) | (s->wait_ms ? SQL_WAITS : 0);
	if (c->read_log.len > c->sent_bytes)
		reads = slice_of(c->read_log.data + c->sent_bytes, c->read_log.len - c->sent_bytes);
	if (step)
		set_context(c, s,
			    (struct isolation_context){c->t->snapshot, c->records, c->sent_bytes,
						       reads});
	return s;
}

/* --- the end of a transaction --- */

static void note(struct session *s, int status, const struct sql_answer *a)
{
	struct world *w = s->w;
	struct slice message = a && status ? a->message : slice_str("");
	bool duplicate = status == ERR_SQL && slice_begins(message, "UNIQUE");
	bool waited = status == ERR_LOCKED && !w->isolated->last_round;

	world_trace(w,
		    "isolated %" PRIu64 ".%" PRIu64 ": step %d at node %u, commit %" PRIu64
		    ": %s %.*s",
		    s->id, client_of(s)->t->number, s->step, s->node, commit_index(w),
		    err_name(status), (int)message.n, (const char *)message.p);
	world_note(w, s->id, (uint64_t)status);
	if (status && !duplicate && !waited && status != ERR_CONFLICT && status != ERR_TIMEOUT &&
	    status != ERR_UNKNOWN_OUTCOME)
		world_fail(w, "isolated %" PRIu64 ": unexpected answer %s: %.*s", s->id,
			   err_name(status), (int)message.n, (const char *)message.p);
}

static void leave(struct client *c)
{
	c->t = NULL;
	if (c->transactions_left)
		think(c);
}

static void released(struct session *s, int status, const struct sql_answer *a)
{
	note(s, status, a);
	leave(client_of(s));
}

static void release(struct client *c)
{
	if (c->t->snapshot)
		session_ask(at_local(c, SQL_STEP_ROLLBACK, 0), SPACE, SQL_READ, SQL_SESSION, NULL,
			    0, 0, released);
	else
		leave(c);
}

static void ended(struct session *s, int status, const struct sql_answer *a)
{
	struct client *c = client_of(s);

	note(s, status, a);
	if (s->step != SQL_STEP_ROLLBACK) {
		c->t->sequence = s->sequence;
		c->t->status = status;
		c->t->ended = commit_index(s->w);
		agent_counters[COUNT_ISOLATED] += status == 0;
	}
	release(c);
}

/* A first step that has failed may have begun the transaction, so it is rolled back. */
static void end(struct client *c, bool commit)
{
	if (c->leader.step)
		session_ask(
			at_leader(c, commit && c->open ? SQL_STEP_COMMIT : SQL_STEP_ROLLBACK, 0),
			SPACE, SQL_AUTO, SQL_SESSION, NULL, 0, ASK_US, ended);
	else
		release(c);
}

/* --- statements --- */

static void log_read(struct client *c, const struct session *s, const struct sql_answer *a)
{
	struct sql_request q;

	if (sql_request_decode(buf_slice(&s->body), &q))
		isolation_read_put(&c->read_log,
				   &(struct isolation_read){q.namespace, c->t->snapshot,
							    isolation_hash(a->results),
							    q.statements_n, q.statements});
}

static void keep_result(struct client *c, const struct session *s, const struct sql_answer *a)
{
	struct model_op *op = &c->op;
	struct sql_result_cursor cursor;
	struct sql_result r;

	sql_result_cursor_init(&cursor, a);
	bool has_rows = sql_result_next(&cursor, &r) == 1 && r.kind == SQL_ROWS;
	for (uint64_t i = 0; has_rows && i < r.rows_n; i++) {
		int64_t k = value_get(&r.values).i;
		assert(k >= op->first && k <= op->last && !op->result.v[k]);
		op->result.v[k] = value_get(&r.values).i;
		world_trace(s->w, "isolated %" PRIu64 ".%" PRIu64 ": row %" PRId64 " = %" PRId64,
			    s->id, c->t->number, k, op->result.v[k]);
	}
	/* A deposed leader answers steps until it learns of its successor. */
	if (s == &c->leader && a->index < op->window.from)
		op->window.from = a->index;
	op->window.to = commit_index(s->w);
	c->t->ops[c->t->ops_n++] = *op;
}

static void read_with_own_rows(struct client *c, const struct isolation_rows *own)
{
	struct session *s = at_local(c, SQL_STEP_NEXT, SQL_NONLOCKING);

	assert(!own->more);
	agent_counters[COUNT_OVERLAYS] += own->rows.n > 0;
	set_context(c, s, (struct isolation_context){.records = c->records, .data = own->rows});
	c->records = own->records;
	send_statement(c, s, answered);
}

static void answered(struct session *s, int status, const struct sql_answer *a)
{
	struct client *c = client_of(s);
	struct isolation_rows own;

	note(s, status, a);
	if (status && status != ERR_SQL && status != ERR_LOCKED) {
		end(c, false);
		return;
	}
	if (s == &c->leader) {
		c->open |= !status || (status == ERR_SQL && c->t->level == ISOLATION_SERIALIZABLE);
		if (!status)
			c->sent_bytes = c->read_log.len;
	}
	if (!status && c->op.kind == OP_READ && c->t->snapshot) {
		if (isolation_rows_get(a, &own)) {
			read_with_own_rows(c, &own);
			return;
		}
		log_read(c, s, a);
	}
	if (c->op.kind == OP_UNDO)
		c->records = 0;
	if (status != ERR_LOCKED)
		keep_result(c, s, a);
	think(c);
}

static void send_step(struct client *c)
{
	static const uint32_t flags[OP_INSERT_IF_EMPTY + 1] = {[OP_READ] = SQL_NONLOCKING,
							       [OP_FOR_SHARE] =
								       SQL_LOCK | SQL_SHARE,
							       [OP_FOR_UPDATE] = SQL_LOCK};
	struct session *s;

	if (c->op.kind == OP_READ && !c->open)
		s = at_local(c, c->t->snapshot ? SQL_STEP_NEXT : SQL_STEP_NONE, SQL_NONLOCKING);
	else
		s = at_leader(c, c->open ? SQL_STEP_NEXT : SQL_STEP_FIRST, flags[c->op.kind]);
	send_statement(c, s, answered);
}

static void snapshot_taken(struct session *s, int status, const struct sql_answer *a)
{
	struct client *c = client_of(s);

	note(s, status, a);
	if (status) {
		end(c, false);
		return;
	}
	c->t->snapshot = a->index;
	c->t->snapshot_window = (struct model_window){c->op.window.from, commit_index(s->w)};
	send_step(c);
}

static void run_statement(struct client *c)
{
	c->ops_left--;
	c->op = choose(c);
	if (c->t->autocommit) {
		c->t->ops[c->t->ops_n++] = c->op;
		send_statement(c, at_leader(c, SQL_STEP_NONE, 0), ended);
	} else if (c->op.kind == OP_READ && c->t->level >= ISOLATION_REPEATABLE_READ &&
		   !c->t->snapshot) {
		session_ask(at_local(c, SQL_STEP_FIRST, c->open ? SQL_LOCK : 0), SPACE, SQL_READ,
			    SQL_SESSION, &(struct session_statement){.text = "SELECT 1"}, 1, 0,
			    snapshot_taken);
	} else {
		send_step(c);
	}
}

static void begin(struct world *w, struct client *c)
{
	struct isolated *all = w->isolated;
	struct model_transaction *t = malloc(sizeof *t);

	assert(t);
	*t = (struct model_transaction){.next = all->transactions,
					.client = c->leader.id,
					.number = ++c->local.transaction,
					.status = ERR_CONFLICT};
	t->level = (enum isolation)(ISOLATION_READ_COMMITTED + world_random(w, 3));
	t->autocommit = world_chance(w, 200);
	c->t = all->transactions = t;
	c->transactions_left--;
	c->ops_left = 2 + (unsigned)world_random(w, MODEL_OPS_MAX - 1);
	c->local.node = 1 + (uint32_t)world_random(w, w->nodes_n);
	c->leader.step = SQL_STEP_NONE;
	c->open = false;
	c->records = 0;
	buf_clear(&c->read_log);
	run_statement(c);
}

static void fire_next(struct world *w, struct event *ev)
{
	struct client *c = ev->p;

	event_free(ev);
	if (!c->t) {
		if (c->transactions_left)
			begin(w, c);
	} else if (!w->calm && world_chance(w, 5)) {
		leave(c);
	} else if (c->ops_left) {
		run_statement(c);
	} else {
		end(c, world_chance(w, 950));
	}
}

/* --- beginning and end --- */

static void setup_next(struct session *s, int status, const struct sql_answer *a)
{
	/* In t1 the key is a unique value beside an automatic rowid. */
	static const struct session_statement steps[] = {
		{.text = "CREATE NAMESPACE IF NOT EXISTS " SPACE},
		{.text = "CREATE TABLE IF NOT EXISTS t0(k INTEGER PRIMARY KEY, v INT); "
			 "CREATE TABLE IF NOT EXISTS t1(k INT NOT NULL PRIMARY KEY, v INT)"}};
	struct isolated *all = s->w->isolated;

	if (status && status != ERR_UNKNOWN_OUTCOME && status != ERR_TIMEOUT)
		world_fail(s->w, "setting up isolated transactions: %s", err_name(status));
	if (!status && all->has_namespace) {
		all->group = (uint32_t)a->group;
		for (unsigned i = 0; i < CLIENTS; i++) {
			all->clients[i].leader.min_index = s->min_index;
			think(&all->clients[i]);
		}
		return;
	}
	all->has_namespace |= !status;
	s->min_index = 0;
	session_ask(s, all->has_namespace ? SPACE : "main", SQL_WRITE, SQL_SESSION,
		    &steps[all->has_namespace], 1, ASK_US, setup_next);
}

void isolated_init(struct world *w)
{
	w->isolated = calloc(1, sizeof *w->isolated);
	assert(w->isolated);
	w->isolated->think_us = world_chance(w, 400) ? 700 : 4000;
	session_init(&w->isolated->setup, w, 3);
	for (unsigned i = 0; i < CLIENTS; i++) {
		struct client *c = &w->isolated->clients[i];
		session_init(&c->leader, w, 200 * CLIENTS + i);
		session_init(&c->local, w, c->leader.id);
		c->local.pinned = true;
		c->transactions_left = UINT32_MAX;
		buf_init(&c->read_log, BYTES_MAX);
		buf_init(&c->context, BYTES_MAX);
	}
}

void isolated_begin(struct world *w)
{
	if (w->isolated)
		setup_next(&w->isolated->setup, ERR_TIMEOUT, NULL);
}

void isolated_done(struct world *w)
{
	struct isolated *all = w->isolated;

	if (!all)
		return;
	for (struct client *c = all->clients; c < all->clients + CLIENTS; c++) {
		session_done(&c->leader);
		session_done(&c->local);
		buf_done(&c->read_log);
		buf_done(&c->context);
	}
	for (struct model_transaction *t = all->transactions, *next; t; t = next) {
		next = t->next;
		free(t);
	}
	session_done(&all->setup);
	free(all);
}

void isolated_stop(struct world *w)
{
	for (unsigned i = 0; w->isolated && i < CLIENTS; i++)
		w->isolated->clients[i].transactions_left = 0;
}

bool isolated_idle(const struct world *w)
{
	bool busy = w->isolated && w->isolated->setup.busy;

	for (unsigned i = 0; w->isolated && i < CLIENTS; i++)
		busy |= w->isolated->clients[i].t || w->isolated->clients[i].transactions_left;
	return !busy;
}

void isolated_last_round(struct world *w)
{
	for (unsigned i = 0; w->isolated && i < CLIENTS; i++) {
		struct client *c = &w->isolated->clients[i];
		w->isolated->last_round = true;
		c->transactions_left = LAST_ROUND;
		c->leader.wait_ms = LAST_WAIT_MS;
		think(c);
	}
}

void isolated_judge(struct world *w)
{
	if (w->isolated && !w->failure[0])
		model_judge(w, w->isolated->group, w->isolated->transactions);
}
