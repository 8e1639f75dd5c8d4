#include "agent/mysql/session/result_parts.h"

#include "agent/mysql/session/answer.h"
#include "agent/mysql/session/counts.h"
#include "agent/mysql/session/session.h"
#include "agent/mysql/session/transaction.h"
#include "agent/request/local_stream.h"
#include "common/mysql/schema/table.h"

#include <inttypes.h>

#define MALFORMED "malformed response from the node"

static bool may_stream(const struct mysql_session *s, uint32_t flags)
{
	const struct query_run *run = &s->run;
	const struct plan *d = &run->d;
	unsigned others = (d->warned > 0) + d->finds_rows + (d->assigned_n ? 2 : 0);

	return run->purpose == FOR_QUERY && (d->kind == PLAN_READ || d->kind == PLAN_AUTO) &&
	       run->step < SQL_STEP_COMMIT && !(flags & (SQL_LOCK | SQL_DESCRIBE)) &&
	       d->statements_n == others + 1 && !d->names_n && !d->explanation && !d->deferred_n &&
	       !s->procedure && !s->load && !s->atomic.on;
}

static bool has_certain_types(const struct plan *d)
{
	for (uint32_t i = 0; d->columns && i < d->columns_n; i++)
		if (d->columns[i].type.base == MY_UNKNOWN || d->columns[i].flags & MY_FREE ||
		    d->columns[i].computed)
			return false;
	return d->columns != NULL;
}

uint32_t result_parts_flags(const struct mysql_session *s, uint32_t flags)
{
	if (!may_stream(s, flags))
		return 0;
	/* The leader cannot check a streamed read by repeating it (nonlocking_reads.h). */
	bool checked = s->in_transaction && !s->read_only && !s->read_views.consistent &&
		       nonlocking_reads_are_validated(s);
	return SQL_STREAM | (!checked && has_certain_types(&s->run.d) ? SQL_STREAM_EARLY : 0);
}

void result_parts_note(struct mysql_session *s, int status, struct slice body)
{
	struct result_parts *p = &s->parts;
	struct sql_answer a;

	p->stream = (struct sql_stream){0};
	if (s->run.flags & SQL_STREAM && status == 0 && sql_answer_decode(body, &a))
		p->stream = a.stream;
	if (!p->first_id)
		p->first_id = p->stream.id;
}

/* The snapshots of other databases must outlast a long result. */
static void keep_snapshots(struct mysql_session *s, const struct sql_answer *a)
{
	for (const struct read_view *p = s->read_views.first; p; p = p->next)
		if (p->local || p->state == READ_VIEW_WANTED)
			local_snapshot_keep(s->shared->service, p->local ? p->group : a->group,
					    p->client, s->transaction_number);
}

/* Returns as session_client.result. */
static int show(struct mysql_session *s, struct sql_result *rows, struct err *e)
{
	struct query_run *run = &s->run;
	struct result_parts *p = &s->parts;
	struct client_result result = {.kind = run->cursor ? RESULT_CURSOR : RESULT_ROWS,
				       .rows = rows,
				       .answer = &run->answer,
				       .plan = &run->d,
				       .prepared = run->prepared,
				       .binary = run->binary,
				       .more = !p->stream.id && query_has_more(s),
				       .continued = p->rows_n > 0,
				       .continues = p->stream.id != 0};

	p->rows_n += rows->rows_n;
	if (rows->truncated)
		return err_set(e, ERR_LIMIT,
			       "the result has more than %" PRIu64
			       " rows, the limit set by limits.rows; use LIMIT",
			       p->rows_n);
	return s->client->result(s, &result, e);
}

static struct sql_answer answer_of(const struct query_run *run)
{
	return sql_answer_of(run->status, buf_slice(&run->answer.bytes));
}

static int show_part(struct mysql_session *s, struct err *e)
{
	struct sql_answer a = answer_of(&s->run);
	struct sql_result_cursor cursor;
	struct sql_result rows = {.kind = SQL_DONE};
	int got;

	if (a.status) /* it could not be kept */
		return sql_answer_error(&a, e);
	sql_result_cursor_init(&cursor, &a);
	while ((got = sql_result_next(&cursor, &rows)) == 1)
		;
	if (got < 0 || rows.kind != SQL_ROWS)
		return err_set(e, ERR_PROTOCOL, MALFORMED);
	keep_snapshots(s, &a);
	s->parts.results_n += a.results_n - 1;
	return show(s, &rows, e);
}

void result_parts_take(struct mysql_session *s)
{
	if (!s->lost && show_part(s, &s->parts.error) == 1)
		s->state = SESSION_SENDS;
	else
		result_parts_fetch(s);
}

/* The rest of the rows come first, and then the results that the planner has added. */
static int show_last(struct mysql_session *s, const struct sql_answer *a, struct err *e)
{
	const struct plan *d = &s->run.d;
	struct sql_result_cursor cursor;
	struct sql_result rows, r;
	struct sql_effects unused = {0};

	sql_result_cursor_init(&cursor, a);
	if (sql_result_next(&cursor, &rows) != 1 || rows.kind != SQL_ROWS)
		return err_set(e, ERR_PROTOCOL, MALFORMED);
	s->found_rows = answer_found_rows(s, s->parts.rows_n + rows.rows_n);
	counts_add(s, s->parts.results_n + 1, &rows, &unused);
	for (unsigned at = s->parts.results_n + 2; sql_result_next(&cursor, &r) == 1; at++) {
		counts_add(s, at, &r, &unused);
		if (d->assigned_n && at == d->statements_n)
			answer_assigned(s, &r);
		else if (d->finds_rows && at != d->warned)
			s->found_rows = value_get(&r.values).i;
	}
	return show(s, &rows, e);
}

void result_parts_end(struct mysql_session *s)
{
	struct query_run *run = &s->run;
	struct sql_answer a = answer_of(run);
	struct err e = s->parts.error;

	if (run->step != SQL_STEP_NONE)
		a.status = transaction_stepped(s, &a);
	s->parts.first_id = 0;
	if (s->lost)
		return;
	if (e.code)
		atomic_store(&s->stop, false); /* set by the session to cancel, not by KILL */
	if (a.status && !e.code) {
		answer_fail(s, &a);
		return;
	}
	int rc = e.code ? e.code : show_last(s, &a, &e);
	if (rc < 0) {
		query_fail_err(s, &e);
		return;
	}
	s->changes = -1;
	run->again = query_has_more(s);
	query_timing_end(s, s->parts.rows_n, false);
	if (rc == 1)
		s->state = SESSION_SENDS;
	else
		budget_clear(&run->answer);
}

void result_parts_fetch(struct mysql_session *s)
{
	struct result_parts *p = &s->parts;

	p->cancels |= s->lost || p->error.code || atomic_load(&s->stop);
	if (p->cancels)
		atomic_store(&s->stop, true); /* the query may be far from its next part */
	budget_clear(&s->run.answer);
	s->state = SESSION_SUBMITS;
}
