/* Sends statements to the node, or on to the leader, and receives their answers. */
#include "agent/mysql/session/access.h"
#include "agent/mysql/wire/conn.h"
#include "agent/mysql/session/time_limit.h"

#include <stdlib.h>
#include <string.h>
#include <strings.h>

#define SMALL_BYTES 4096

void query_release(struct mysql_conn *c)
{
	struct run *run = &c->run;

	server_release(c->server, run->held_bytes);
	run->held_bytes = 0;
	rows_done(&run->rows);
	buf_clear(&run->answer);
}

/* Small answers are always kept. Most answers to writes are small, and a write that was executed
 * must not be reported as an error that invites a retry. */
static void keep(struct mysql_conn *c, int status, struct slice body)
{
	struct run *run = &c->run;
	bool done = status == 0 && run->identity.sequence != 0;

	if (body.n > SMALL_BYTES && !server_hold(c->server, body.n)) {
		status = done ? ERR_UNKNOWN_OUTCOME : ERR_BUSY;
		body = slice_str(done ? "it was executed, but too many answers wait for their "
					"clients to keep this one"
				      : "too many answers wait for their clients; try again");
	} else if (body.n > SMALL_BYTES) {
		run->held_bytes = body.n;
	}
	buf_append(&run->answer, body.p, body.n);
	run->status = status		     ? status
		      : buf_ok(&run->answer) ? 0
		      : done		     ? ERR_UNKNOWN_OUTCOME
					     : ERR_NOMEM;
}

static void on_answer(void *ctx, int status, struct slice body)
{
	struct mysql_conn *c = ctx;

	keep(c, status, body);
	if (query_answer_here(c))
		server_write(c);
	else
		server_answered(c);
}

static void on_leader_answer(void *ctx, const struct sql_answer *answer)
{
	struct buf b;

	if (answer->status == 0)
		local_saw(server_service(((struct mysql_conn *)ctx)->server), answer->group,
			  answer->index);
	buf_init(&b, SQL_ANSWER_BYTES_MAX + PORTION_BYTES);
	sql_answer_encode(&b, answer);
	if (buf_ok(&b))
		keep(ctx, 0, buf_slice(&b));
	else
		keep(ctx, ERR_NOMEM, slice_str("no memory for the answer"));
	buf_done(&b);
	server_answered(ctx);
}

static enum sql_mode mode_of(const struct mysql_conn *c)
{
	enum plan_kind kind = c->run.d.kind;

	/* What is only described must not be carried out. */
	if (c->run.purpose == FOR_PREPARED || !query_may_write(c))
		return SQL_READ;
	/* The transaction's snapshot may be older than the table. */
	if (c->run.d.temporary && c->run.step != SQL_STEP_NONE &&
	    c->session.temporaries.made_in == c->session.identity.transaction)
		return SQL_WRITE;
	return kind == PLAN_WRITE || kind == PLAN_DATABASE ? SQL_WRITE : SQL_AUTO;
}

/* Returns the values of the parameters as an array; NULL if there are none, or no memory. */
static struct value *values_of(const struct run *run, uint32_t n)
{
	struct value *values = n ? calloc(n, sizeof *values) : NULL;

	for (uint32_t i = 0; values && i < n; i++)
		values[i] = run->purpose == FOR_CALL ? run->call.params[i]
						     : run->prepared->params[i].value;
	return values;
}

static uint32_t params_of(const struct run *run)
{
	if (run->purpose == FOR_CALL)
		return run->call.params_n;
	if (!run->prepared)
		return 0;
	return run->d.bound_n < run->prepared->params_n ? run->d.bound_n : run->prepared->params_n;
}

/* COMMIT and ROLLBACK carry no statements: those in run->d may be waiting for them. */
static unsigned statements_of(const struct run *run)
{
	bool ends = run->step == SQL_STEP_COMMIT || run->step == SQL_STEP_ROLLBACK;

	return ends ? 0 : run->d.statements_n;
}

/* A write or a COMMIT gets a sequence number, so that it is executed once even if it is sent
 * twice. */
static void identify(struct mysql_conn *c)
{
	struct run *run = &c->run;
	struct client_identity *own = &c->session.identity;
	bool once =
		run->step == SQL_STEP_COMMIT ||
		(run->step == SQL_STEP_NONE && run->d.kind != PLAN_READ && run->d.kind != PLAN_SET);

	own->sequence += once;
	run->identity = (struct client_identity){0};
	if (once) {
		run->identity.client = own->client;
		run->identity.sequence = own->sequence;
	}
	if (run->step != SQL_STEP_NONE) {
		run->identity.client =
			run->snapshot_client ? run->snapshot_client : c->session.transaction_client;
		run->identity.transaction = own->transaction;
	}
}

void submit_query(struct mysql_conn *c, uint32_t flags)
{
	struct run *run = &c->run;
	unsigned statements_n = statements_of(run);

	identify(c);
	if (run->d.schema && statements_n)
		flags |= SQL_SCHEMA;
	run->limit_ms = time_limit_of_request(c);
	if (run->limit_ms)
		flags |= SQL_LIMITED;
	if (time_limit_of_locks(c, &run->wait_ms))
		flags |= SQL_WAITS;
	struct sql_request head = {
		.namespace = slice_str(run->database),
		.mode = mode_of(c),
		.level = SQL_SESSION,
		.flags = flags,
		.limit_ms = run->limit_ms,
		.wait_ms = run->wait_ms,
		.schema = run->d.schema,
		.min_index = run->d.schema > run->least ? run->d.schema : run->least,
		.client = run->identity.client,
		.sequence = run->identity.sequence,
		.step = run->step,
		.transaction = run->identity.transaction,
	};
	uint32_t params_n = params_of(run);
	struct value *values = values_of(run, params_n);
	struct sql_writer w;

	query_release(c);
	buf_clear(&run->body);
	run->flags = flags;
	run->sent_on = false;
	sql_request_begin(&w, &run->body, &head, statements_n);
	for (unsigned i = 0; i < statements_n; i++)
		sql_request_add(&w, plan_statement(&run->d, i), values, values ? params_n : 0);
	free(values);
	if (!buf_ok(&run->body) || (params_n && !values)) {
		query_fail(c, ERR_LIMIT,
			   "the statement is too large, or there is no memory for it");
		return;
	}
	run->local = (struct local_request){
		.user = c->account,
		.authorized = run->d.authorized,
		.role = c->session.role,
		.body = buf_slice(&run->body),
		/* For the catalog, SQLite has to read all definitions: that is no short read. */
		.here = run->d.kind == PLAN_READ && run->purpose != FOR_CATALOG,
		.own_tables = run->d.per_user,
		.temporary = run->d.temporary ? c->session.temporaries.prefix : NULL,
		.stop = &c->stop,
		.done = on_answer,
		.ctx = c,
	};
	session_begin(c->listed, query_text(c));
	c->asked = c->submits = true;
}

void query_give_up(struct mysql_conn *c)
{
	if (c->asked && c->run.sent_on)
		caller_give_up(c->session.caller);
}

static int make_caller(struct mysql_conn *c, struct err *e)
{
	struct client *client = server_client(c->server, e);

	if (!client)
		return e->code;
	return c->session.caller ? 0 : caller_new(&c->session.caller, client, e);
}

/* Did this node answer last that the outcome is unknown? */
static bool is_unknown(const struct run *run)
{
	struct sql_answer a;

	return run->status == ERR_UNKNOWN_OUTCOME ||
	       (run->status == 0 && sql_answer_decode(buf_slice(&run->answer), &a) &&
		a.status == ERR_UNKNOWN_OUTCOME);
}

void submit_to_leader(struct mysql_conn *c, uint32_t flags)
{
	struct run *run = &c->run;
	struct client_statement statements[PLAN_STATEMENTS_MAX];
	uint32_t params_n = params_of(run);
	uint32_t privileges = access_privileges(c, run->database);
	uint32_t denied = run->d.authorized ? 0 : PRIVILEGES_OF_SQL & ~privileges;
	struct client_request r = {
		.namespace = run->database,
		.mode = mode_of(c),
		.flags = flags,
		.schema = run->d.schema,
		.limit_ms = run->limit_ms,
		.wait_ms = run->wait_ms,
		.denied = local_denied_elsewhere(server_service(c->server), privileges, denied),
		.as = &run->identity,
		.step = run->step,
		.maybe_done = is_unknown(run),
		.statements = statements,
		.statements_n = statements_of(run),
	};
	struct err e = {0};
	int rc = make_caller(c, &e);

	if (rc < 0) {
		query_fail(c, rc, e.text);
		return;
	}
	struct value *values = values_of(run, params_n);
	for (unsigned i = 0; i < r.statements_n; i++)
		statements[i] = (struct client_statement){
			.text = plan_statement(&run->d, i),
			.params = values,
			.params_n = values ? params_n : 0,
		};
	query_release(c);
	run->sent_on = true;
	c->asked = true;
	rc = client_start(c->session.caller, &r, on_leader_answer, c, &e);
	free(values);
	if (rc < 0) {
		c->asked = false;
		query_fail(c, rc, e.text);
	}
}
