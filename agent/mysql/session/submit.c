#include "agent/mysql/session/submit.h"

#include "agent/mysql/session/access.h"
#include "agent/mysql/session/failover.h"
#include "agent/mysql/session/large_literals.h"
#include "agent/mysql/session/prepared.h"
#include "agent/mysql/session/procedure.h"
#include "agent/mysql/session/session.h"
#include "agent/mysql/session/time_limit.h"
#include "agent/mysql/session/transaction.h"
#include "agent/request/base/sessions.h"
#include "common/invariant.h"
#include "common/proto/legacy.h"

#define HERE_BYTES_MAX 65536 /* of a request that may run on the loop's thread */

#define SMALL_BYTES 4096

/* Small answers are always kept. Most answers to writes are small, and a write that was executed
 * must not be reported as an error that invites a retry. */
void submit_keep_answer(struct mysql_session *s, int status, struct slice body)
{
	struct query_run *run = &s->run;
	bool done = status == 0 && run->identity.sequence != 0;

	result_parts_note(s, status, body);
	if (body.n > SMALL_BYTES && !budget_reserve(body.n)) {
		status = done ? ERR_UNKNOWN_OUTCOME : ERR_BUSY;
		body = slice_str(done ? "the statement was executed, but its result was discarded: "
					"too much memory is held by unread results"
				      : "too much memory is held by results that clients have not "
					"read; try again");
	} else if (body.n > SMALL_BYTES) {
		run->answer.reserved_bytes = body.n;
	}
	buf_append(&run->answer.bytes, body.p, body.n);
	run->status = status			   ? status
		      : buf_ok(&run->answer.bytes) ? 0
		      : done			   ? ERR_UNKNOWN_OUTCOME
						   : ERR_NOMEM;
}

/* A COMMIT or ROLLBACK may find the plan of an earlier query in run->d. */
static unsigned attached_of(const struct query_run *run)
{
	return run->step < SQL_STEP_COMMIT ? run->d.attached_n : 0;
}

/* Fills run.attached, and returns the newest entry that one of those databases was planned with. */
static uint64_t put_attached(struct mysql_session *s)
{
	struct query_run *run = &s->run;
	uint64_t newest = 0;

	buf_clear(&run->attached);
	for (unsigned i = 0; i < attached_of(run); i++) {
		const struct plan_attached *a = &run->d.attached[i];
		struct sql_source source = {.namespace = slice_str(a->database),
					    .schema = a->schema};
		const struct read_view *snapshot = read_views_find(s, a->database);
		if (snapshot && run->step != SQL_STEP_NONE) {
			source.client = snapshot->client;
			source.schema = a->schema == READ_VIEWS_SCHEMA ? 0 : a->schema;
		}
		sql_source_put(&run->attached, &source);
		newest = a->schema > newest ? a->schema : newest;
	}
	return newest;
}

/* Only requests with SQL_READ share a read transaction. SQL_AUTO lets the leader repeat a query
 * that has failed on outdated data, which a linearizable one never sees. At a replica it also
 * lets the query see offline writes. */
static bool is_confirmed_query(const struct mysql_session *s, enum sql_level level)
{
	const struct query_run *run = &s->run;

	return level == SQL_LINEARIZABLE && run->purpose == FOR_QUERY && run->d.kind == PLAN_READ &&
	       run->d.schema && !run->d.falls_back && !s->variables.defaults.replica;
}

static enum sql_mode mode_of(const struct mysql_session *s, enum sql_level level)
{
	enum plan_kind kind = s->run.d.kind;

	/* A statement that is only being described must not be executed. */
	if (s->run.purpose == FOR_PREPARED || s->run.flags & SQL_NONLOCKING ||
	    attached_of(&s->run) || !query_may_write(s))
		return SQL_READ;
	if (s->run.flags & SQL_LOCK && s->run.step == SQL_STEP_NONE)
		return SQL_WRITE;
	/* The transaction's snapshot may be older than the table. */
	if (s->run.d.temporary && s->run.step != SQL_STEP_NONE &&
	    s->temporaries.made_in == s->identity.transaction)
		return SQL_WRITE;
	if (is_confirmed_query(s, level))
		return SQL_READ;
	return kind == PLAN_WRITE || kind == PLAN_DATABASE ? SQL_WRITE : SQL_AUTO;
}

/* Statements without tables, such as SET, need no leader. Definitions and temporary tables are
 * never older than what the session has seen. */
static enum sql_level level_of(const struct mysql_session *s)
{
	const struct query_run *run = &s->run;
	enum sql_level level = s->variables.read_consistency;

	if (run->step != SQL_STEP_NONE)
		return SQL_SESSION;
	if (run->flags & SQL_NONLOCKING ||
	    (run->purpose == FOR_PREREQUISITE && s->prerequisite.linearizable))
		return SQL_LINEARIZABLE;
	if ((run->purpose == FOR_CATALOG ? run->plans_whole || run->waits_temporary
					 : run->d.temporary) &&
	    catalogs_are_filtered(s))
		return SQL_LINEARIZABLE; /* which a replica forwards */
	if (run->purpose == FOR_CATALOG || run->purpose == FOR_PREREQUISITE || run->d.temporary)
		return level == SQL_STALE ? SQL_SESSION : level;
	return run->d.names_tables || run->d.schema || level == SQL_STALE ? level : SQL_SESSION;
}

/* COMMIT and ROLLBACK carry no statements: those in run->d may be waiting for them. */
static unsigned statements_of(const struct query_run *run)
{
	bool ends = run->step == SQL_STEP_COMMIT || run->step == SQL_STEP_ROLLBACK;

	return ends ? 0 : run->d.statements_n;
}

/* A write or a COMMIT gets a sequence number, so that it is executed once even if it is sent
 * twice. */
static void identify(struct mysql_session *s)
{
	struct query_run *run = &s->run;
	struct client_identity *own = &s->identity;
	bool once =
		run->step == SQL_STEP_COMMIT ||
		(run->step == SQL_STEP_NONE && run->d.kind != PLAN_READ && run->d.kind != PLAN_SET);

	own->sequence += once;
	run->identity = (struct client_identity){0};
	if (once || run->d.locks)
		run->identity.client = own->client;
	if (once)
		run->identity.sequence = own->sequence;
	if (run->step != SQL_STEP_NONE) {
		run->identity.client =
			run->snapshot_client ? run->snapshot_client : s->transaction_client;
		run->identity.transaction =
			run->snapshot_client ? s->transaction_number : own->transaction;
	}
}

/* Returns their number. */
static uint32_t put_params(const struct query_run *run, unsigned statement, struct buf *b)
{
	const struct value *values = run->purpose == FOR_CALL ? run->call.params : run->d.values;
	uint32_t n = run->purpose == FOR_CALL ? run->call.params_n : run->d.params_of[statement];
	uint32_t sent_n = run->prepared ? run->prepared->params_n : 0;

	n = values || n < sent_n ? n : sent_n;
	for (uint32_t i = 0; i < n; i++)
		value_put(b, values ? &values[i] : &run->prepared->params[i].value);
	return n;
}

static void put_statement(struct mysql_session *s, unsigned i)
{
	const struct plan *d = &s->run.d;
	/* DDL statements cannot have parameters. */
	bool large = d->sql.len > s->shared->conf->request_bytes / 2 && !transaction_defines(d);
	struct sql_statement one = {.text = plan_statement(d, i)};
	struct buf params, legacy;

	buf_init(&params, s->run.body.max);
	buf_init(&legacy, PLAN_SQL_BYTES_MAX);
	if (i < d->descriptors_n)
		one.descriptor = d->descriptors[i];
	/* Non-locking reads lock nothing, and the space in their transaction's log is limited. */
	if (d->kind != PLAN_WRITE && !(s->run.flags & SQL_LOCK))
		one.descriptor.access = (struct slice){0};
	if (one.descriptor.kind && !local_feature_on(s->shared->service, FEATURE_TYPED_REQUESTS)) {
		legacy_statement_print(&one, &legacy);
		one = (struct sql_statement){.text = buf_slice(&legacy)};
	}
	one.params_n = put_params(&s->run, i, &params);
	one.params = rd_of(buf_slice(&params));
	s->run.body.failed |= !buf_ok(&params) || !buf_ok(&legacy);
	(large ? large_literals_put : sql_request_put)(&s->run.body, &one, one.text);
	buf_done(&params);
	buf_done(&legacy);
}

/* For the catalog, SQLite must read the whole schema. CHECK TABLE cannot be stopped promptly. */
static bool may_be_short_read(const struct mysql_session *s)
{
	const struct query_run *run = &s->run;

	return run->d.kind == PLAN_READ && run->d.verb != W_CHECK && !s->planning &&
	       run->body.len <= HERE_BYTES_MAX &&
	       (run->purpose != FOR_CATALOG || run->waits_changes);
}

/* SHOW TABLES counts too, so that a dump fails even before the first table exists. */
static bool uses_rows(const struct query_run *run)
{
	return run->purpose != FOR_CATALOG && run->purpose != FOR_PREREQUISITE &&
	       run->purpose != FOR_USE && run->d.kind != PLAN_DATABASE &&
	       (run->d.names_tables || run->d.schema);
}

void submit_query(struct mysql_session *s, uint32_t flags)
{
	struct query_run *run = &s->run;
	unsigned statements_n = statements_of(run);

	identify(s);
	if (s->failover && replayable_refuses_request(s))
		return;
	bool notifies = s->failover && failover_prepare_request(s);
	if (run->d.schema && statements_n)
		flags |= SQL_SCHEMA;
	run->limit_ms = time_limit_of_request(s);
	if (run->limit_ms)
		flags |= SQL_LIMITED;
	if (time_limit_of_locks(s, &run->wait_ms))
		flags |= SQL_WAITS;
	if (run->purpose == FOR_CATALOG)
		flags |= SQL_FRESH;
	if (s->variables.replicates)
		flags |= SQL_REPLICATES;
	flags |= result_parts_flags(s, flags);
	s->parts = (struct result_parts){0};
	run->flags = flags |= transaction_flags(s);
	uint64_t schema = put_attached(s);
	schema = run->d.schema > schema ? run->d.schema : schema;
	enum sql_level level = level_of(s);
	struct sql_request head = {
		.namespace = slice_str(run->database),
		.mode = mode_of(s, level),
		.level = level,
		.flags = flags,
		.limit_ms = run->limit_ms,
		.wait_ms = run->wait_ms,
		.max_rows = run->purpose == FOR_CATALOG ? SQL_ALL_ROWS : 0,
		.context = buf_slice(&run->context),
		.schema = run->d.schema,
		.attached = buf_slice(&run->attached),
		.min_index = schema > run->least ? schema : run->least,
		.client = run->identity.client,
		.sequence = run->identity.sequence,
		.step = run->step,
		.transaction = run->identity.transaction,
	};
	struct sql_writer w;

	if (s->failover)
		replayable_fill(s, &head);
	/* COMMIT is the only step with a sequence number, so only it can be sent again. */
	INVARIANT(head.step == SQL_STEP_NONE || (head.step == SQL_STEP_COMMIT) == !!head.sequence);
	INVARIANT(head.step == SQL_STEP_NONE || (head.client && head.transaction));
	budget_clear(&s->run.answer);
	buf_clear(&run->body);
	run->timing.submitted =
		run->purpose == FOR_QUERY && !s->procedure && run->d.kind != PLAN_DATABASE;
	run->node = read_views_holder(s);
	sql_request_begin(&w, &run->body, &head, statements_n);
	for (unsigned i = 0; i < statements_n && buf_ok(&run->body); i++)
		put_statement(s, i);
	if (!buf_ok(&run->body) || (flags & SQL_CONTEXT && !buf_ok(&run->context)) ||
	    !buf_ok(&run->attached)) {
		query_fail(s, ERR_LIMIT,
			   "the statement is too large, or the node is out of memory");
		return;
	}
	run->local = (struct local_request){
		.user = s->account,
		.authorized = run->d.authorized,
		.checked = run->d.checked,
		.definer = procedure_definer(s->procedure),
		.role = access_role(s),
		.body = buf_slice(&run->body),
		.timeout_ms = time_limit_with_locks(s),
		.slow_us = query_timing_slow_us(s),
		.here = may_be_short_read(s) ? s->loop->reader : NULL,
		.needs_no_index = !run->d.schema && !run->d.names_tables,
		.uses_rows = uses_rows(run),
		.own_tables = run->d.per_user,
		.temporary = run->d.temporary ? s->temporaries.prefix : NULL,
		.node = &run->node,
		.stop = &s->stop,
	};
	session_begin(s->listed, query_text(s));
	if (notifies)
		s->failover->unsent = false;
	s->state = notifies ? SESSION_NOTIFIES : SESSION_SUBMITS;
}
