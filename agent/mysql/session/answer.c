#include "agent/mysql/session/answer.h"

#include "agent/mysql/session/blockers.h"
#include "agent/mysql/session/counts.h"
#include "agent/mysql/session/event_statement.h"
#include "agent/mysql/session/explain.h"
#include "agent/mysql/session/failover.h"
#include "agent/mysql/session/prepared.h"
#include "agent/mysql/session/procedure.h"
#include "agent/mysql/session/session.h"
#include "agent/mysql/session/submit.h"
#include "agent/mysql/session/transaction.h"
#include "agent/planner/dump/dump_rows.h"
#include "agent/planner/error.h"
#include "agent/planner/translate/fallback.h"
#include "common/mysql/number.h"

#include <stdio.h>
#include <string.h>
#include <strings.h>

/* Replaces the response by the result of MySQL's EXPLAIN. false: the statement has failed. */
static bool explain(struct mysql_session *s, const struct sql_answer *a,
		    struct sql_result *ret_rows)
{
	struct buf rows, *answer = &s->run.answer.bytes;

	buf_init(&rows, 4 * (uint64_t)SQL_ANSWER_BYTES_MAX);
	explain_result(s->run.d.explanation, a, s->variables.defaults.compat, &rows, ret_rows);
	buf_done(answer);
	*answer = rows;
	if (buf_ok(answer))
		return true;
	query_fail(s, ERR_NOMEM, "out of memory while converting the result");
	return false;
}

int64_t answer_found_rows(const struct mysql_session *s, uint64_t rows_n)
{
	const struct query_run *run = &s->run;
	int64_t offset = run->d.offset_rows;

	if (run->d.keeps_found_rows)
		return s->found_rows;
	if (run->d.offset_param && run->prepared &&
	    run->d.offset_param <= run->prepared->params_n) {
		const struct value *v = &run->prepared->params[run->d.offset_param - 1].value;
		offset = v->type == VALUE_INT	 ? v->i
			 : v->type == VALUE_TEXT ? number_read_int(v->s)
						 : 0;
	}
	if (offset > 0 && !rows_n)
		return s->variables.defaults.compat ? -1 : 0;
	return (int64_t)rows_n + (offset > 0 ? offset : 0);
}

static void put_rows(struct mysql_session *s, struct sql_result *r)
{
	struct query_run *run = &s->run;
	char text[160];
	struct err e;

	if (r->truncated) {
		snprintf(text, sizeof text,
			 "the result has more than %llu rows, the limit set by limits.rows; "
			 "use LIMIT",
			 (unsigned long long)r->rows_n);
		query_fail(s, ERR_LIMIT, text);
		return;
	}
	if (run->purpose == FOR_PREPARED) {
		prepared_described(s, run->d.names_n ? NULL : r); /* SELECT … INTO has no result */
		return;
	}
	struct client_result result = {.kind = run->purpose == FOR_FIELDS ? RESULT_FIELDS
					       : run->cursor		  ? RESULT_CURSOR
									  : RESULT_ROWS,
				       .rows = r,
				       .answer = &run->answer,
				       .plan = &run->d,
				       .prepared = run->prepared,
				       .binary = run->binary,
				       .in_call = s->procedure != NULL,
				       .more = query_has_more(s)};
	int rc = s->client->result(s, &result, &e);
	if (rc < 0)
		query_fail_err(s, &e);
	if (rc < 0 || result.kind == RESULT_FIELDS)
		return;
	s->changes = -1;
	run->again = result.more;
	if (s->procedure)
		procedure_sent(s);
	else
		query_timing_end(s, r->rows_n, false);
	if (rc == 1)
		s->state = SESSION_SENDS;
	else
		budget_clear(&run->answer);
}

void answer_begin_again(struct mysql_session *s)
{
	struct query_run *run = &s->run;

	run->at.p = run->at.end - run->left;
	if (run->purpose == FOR_PREPARED)
		prepared_go_on(s);
	else if (run->purpose == FOR_FIELDS)
		query_list_fields(s);
	else
		query_step(s);
}

/* The statement was planned with a schema that has changed since. */
static void plan_again(struct mysql_session *s, const struct sql_answer *a)
{
	struct query_run *run = &s->run;

	/* agent/store/transaction/attached.h: the response says which database has changed. */
	if (a->statement > 0 && a->statement <= run->d.attached_n)
		memcpy(run->database, run->d.attached[a->statement - 1].database,
		       sizeof run->database);
	catalogs_defined(s, a);
	run->plans_newest = true;
	if (++run->tries > QUERY_TRIES_MAX)
		query_fail(s, ERR_CONFLICT,
			   "the schema kept changing while the statement was being planned");
	else
		answer_begin_again(s);
}

static void take_catalog(struct mysql_session *s, const struct sql_answer *a)
{
	struct err e;
	int rc = catalogs_take(s, a, &e);

	if (rc < 0)
		query_fail_err(s, &e);
	else
		answer_begin_again(s);
}

void answer_forget_database(struct mysql_session *s)
{
	const struct plan *d = &s->run.d;

	if (d->kind == PLAN_DATABASE && d->drops && strcasecmp(d->database, s->database) == 0) {
		s->database[0] = 0;
		s->track.any = s->track.database = true;
	}
}

/* A dump's INSERT statements follow the table's definition. false: the statement has failed. */
static bool remember_classes(struct mysql_session *s)
{
	struct value classes = value_text(s->run.d.restores);
	struct err e;
	int rc = classes.s.p
			 ? variables_set(&s->variables, slice_str(DUMP_ROWS_VARIABLE), &classes, &e)
			 : 0;

	if (rc < 0)
		query_fail_err(s, &e);
	return rc >= 0;
}

/* After CREATE DATABASE with a collation, submits a write that stores it. true: it has done so. */
static bool keeps_collation(struct mysql_session *s)
{
	struct query_run *run = &s->run;

	if (run->d.kind != PLAN_DATABASE || !run->d.collation)
		return false;
	snprintf(run->database, sizeof run->database, "%s", run->d.database);
	query_replace(s, catalog_defaults(run->d.collation).text);
	run->d.kind = PLAN_WRITE;
	run->d.changes_schema = true;
	submit_query(s, 0);
	return true;
}

/* A client's statement may have become several of SQLite's; they count as one. */
static void put_results(struct mysql_session *s, const struct sql_answer *a)
{
	struct sql_result_cursor cursor;
	struct sql_result r, rows = {.kind = SQL_DONE};
	struct sql_effects sum = {0};
	int64_t found = -1;
	int got;
	unsigned at = 0;

	sql_result_cursor_init(&cursor, a);
	while ((got = sql_result_next(&cursor, &r)) == 1) {
		counts_add(s, ++at, &r, &sum);
		if (at == s->run.d.warned)
			continue;
		if (s->run.d.assigned_n && (at == 1 || at == s->run.d.statements_n)) {
			if (at > 1 && s->run.purpose != FOR_PREPARED)
				answer_assigned(s, &r);
		} else if (r.kind == SQL_ROWS && !s->run.d.returns_ids) {
			if (rows.kind == SQL_ROWS && s->run.d.finds_rows)
				found = value_get(&r.values).i;
			else if (rows.kind != SQL_ROWS || r.rows_n > 0)
				rows = r;
		}
	}
	if (got < 0) {
		query_fail(s, ERR_PROTOCOL, "malformed response from the node");
		return;
	}
	if (s->run.d.explanation && !explain(s, a, &rows))
		return;
	/* RETURNING sets LAST_INSERT_ID(), although it has no OK packet. */
	if (rows.kind == SQL_ROWS && s->run.d.kind == PLAN_WRITE)
		counts_id(s, &sum);
	if (rows.kind == SQL_ROWS && s->run.purpose == FOR_QUERY && !procedure_evaluates(s))
		s->found_rows = found >= 0 ? found : answer_found_rows(s, rows.rows_n);
	if (s->procedure && rows.kind == SQL_ROWS && s->run.purpose == FOR_QUERY &&
	    procedure_rows(s, &rows))
		return;
	if (rows.kind == SQL_ROWS &&
	    (s->run.purpose == FOR_SET || (s->run.purpose == FOR_QUERY && s->run.d.names_n))) {
		answer_set(s, &rows);
		return;
	}
	if (rows.kind == SQL_ROWS && s->run.purpose != FOR_USE) {
		put_rows(s, &rows);
		return;
	}
	if (s->run.purpose == FOR_PREPARED) {
		prepared_described(s, NULL);
		return;
	}
	if (s->run.d.kind == PLAN_SAVEPOINT && s->run.d.tree)
		transaction_savepoint_done(s);
	if (sum.affected && keeps_collation(s))
		return;
	answer_forget_database(s);
	if (!remember_classes(s))
		return;
	/* The rows that drover's statements write are not the client's. A database counts once. */
	if (s->run.d.kind == PLAN_DATABASE)
		sum.affected = sum.affected && s->run.d.database[0];
	sum.affected += s->run.d.collation && s->run.d.kind == PLAN_WRITE;
	if (s->run.purpose == FOR_USE) {
		memcpy(s->database, s->run.database, sizeof s->database);
		s->track.any = s->track.database = true;
	}
	counts_info(s, &sum);
	query_succeed(s, (uint64_t)sum.affected, counts_id(s, &sum));
}

/* Has the statement itself, not a COMMIT before it, failed on a duplicate that is not named? */
static bool met_unnamed_duplicate(const struct query_run *run, const struct sql_answer *a)
{
	return run->purpose == FOR_QUERY && run->d.hides_duplicate && a->status == ERR_SQL &&
	       a->detail.reason == REASON_DUPLICATE;
}

/* The position of the deferred call that the statement has reached, or 0. */
static uint32_t needed_call(const struct query_run *run, const struct sql_answer *a)
{
	unsigned number = a->detail.number;

	if (number == 0 || number > run->d.deferred_n ||
	    strcmp(a->detail.state, RESULTS_NEEDED) != 0)
		return 0;
	uint32_t at = run->d.deferred[number - 1];
	return at == run->results.needed ? 0 : at;
}

void answer_fail(struct mysql_session *s, const struct sql_answer *a)
{
	struct err e;

	sql_answer_error(a, &e);
	query_fail_err(s, &e);
}

static void fail_statement(struct mysql_session *s, const struct sql_answer *a)
{
	const struct plan *d = &s->run.d;
	const struct catalog *c = catalogs_known(s, s->run.database);
	struct err e;

	if (sql_answer_error(a, &e) == ERR_SQL && c && d->kind != PLAN_READ)
		mysql_error_attribute(&e, c);
	if (e.code == ERR_LOCKED)
		blockers_fail(s, &e);
	else
		query_fail_err(s, fallback_was_rejected(d, &e) ? d->refusal : &e);
}

/* The request's database, without the number of a user shard. */
static struct slice database_of(const struct query_run *run)
{
	return slice_of(run->database, strcspn(run->database, "~"));
}

/* A query may only have listed the database, or have had it as the current one, and a DROP may
 * have IF EXISTS. If the statement does need it, its second attempt fails. */
static bool may_do_without(const struct query_run *run, const struct sql_answer *a)
{
	return a->detail.reason == REASON_NO_NAMESPACE && run->purpose != FOR_USE &&
	       (run->d.kind == PLAN_READ || run->d.kind == PLAN_SET || run->d.verb == W_DROP) &&
	       run->step == SQL_STEP_NONE && run->vanished.n < TABLE_SET_MAX &&
	       !table_set_has(&run->vanished, database_of(run));
}

/* What an answer means for the statement. */
enum outcome {
	/* The statement is planned again from its text, and then sent again: */
	OUTCOME_OUTDATED,      /* with newer definitions; at most QUERY_TRIES_MAX times */
	OUTCOME_CATALOG,       /* with the definitions that the planner has waited for */
	OUTCOME_VANISHED,      /* without a database that has been dropped */
	OUTCOME_SNAPSHOT_LOST, /* with the newest definitions; it fails if it reads that snapshot */
	OUTCOME_NEEDS_CALL,    /* after the stored function that it has reached has run */
	OUTCOME_UNNAMED_DUPLICATE, /* in a form whose error names the duplicate */
	/* The statement has its result: */
	OUTCOME_NOT_DESCRIBED, /* COM_STMT_PREPARE of a statement that writes: no columns */
	OUTCOME_FAILED,
	OUTCOME_SCHEMA_CHANGED,
	OUTCOME_SUCCEEDED,
	/* A COMMIT or ROLLBACK has succeeded, and run.after follows: */
	OUTCOME_TRANSACTION_ENDED,
};

/* `for_catalog`: the request was for definitions, and run.purpose is that of the statement. */
static enum outcome outcome_of(const struct query_run *run, const struct sql_answer *a,
			       bool for_catalog)
{
	if (a->status == ERR_OUTDATED)
		return OUTCOME_OUTDATED;
	if (a->status && may_do_without(run, a))
		return OUTCOME_VANISHED;
	if (a->status == ERR_CONFLICT && for_catalog && run->snapshot_client)
		return OUTCOME_SNAPSHOT_LOST;
	if (needed_call(run, a))
		return OUTCOME_NEEDS_CALL;
	if (met_unnamed_duplicate(run, a))
		return OUTCOME_UNNAMED_DUPLICATE;
	if (a->status && a->status != ERR_SQL && run->purpose == FOR_PREPARED &&
	    run->d.kind == PLAN_AUTO)
		return OUTCOME_NOT_DESCRIBED;
	if (a->status)
		return OUTCOME_FAILED;
	if (for_catalog)
		return OUTCOME_CATALOG;
	if (run->purpose == FOR_END)
		return OUTCOME_TRANSACTION_ENDED;
	return transaction_defines(&run->d) ? OUTCOME_SCHEMA_CHANGED : OUTCOME_SUCCEEDED;
}

static void continue_statement(struct mysql_session *s, const struct sql_answer *a,
			       enum outcome outcome)
{
	struct query_run *run = &s->run;

	switch (outcome) {
	case OUTCOME_OUTDATED:
		plan_again(s, a);
		break;
	case OUTCOME_CATALOG:
		take_catalog(s, a);
		break;
	case OUTCOME_VANISHED:
		table_set_add(&run->vanished, database_of(run));
		answer_begin_again(s);
		break;
	case OUTCOME_SNAPSHOT_LOST:
		answer_begin_again(s);
		break;
	case OUTCOME_NEEDS_CALL:
		run->results.needed = needed_call(run, a);
		answer_begin_again(s);
		break;
	case OUTCOME_UNNAMED_DUPLICATE:
		run->seeks_duplicate = true;
		answer_begin_again(s);
		break;
	case OUTCOME_NOT_DESCRIBED:
		prepared_described(s, NULL);
		break;
	case OUTCOME_FAILED:
		fail_statement(s, a);
		break;
	case OUTCOME_SCHEMA_CHANGED:
		if (run->d.temporary < TEMPORARY_CHANGED)
			catalogs_defined(s, a);
		if (run->d.event)
			event_statement_end(s);
		else if (!temporaries_defined(s, a->index))
			put_results(s, a);
		break;
	case OUTCOME_SUCCEEDED:
		if (!atomic_call_commits(s, put_results))
			put_results(s, a);
		break;
	case OUTCOME_TRANSACTION_ENDED:
		transaction_ended(s);
		break;
	}
}

/* Session functions (calls.h), non-locking reads and prerequisites send requests of their own, and
 * handle those answers themselves. Every other answer has an outcome. */
void answer_take(struct mysql_session *s)
{
	struct query_run *run = &s->run;
	struct sql_answer a = sql_answer_of(run->status, buf_slice(&run->answer.bytes));

	if (s->failover && failover_takes_answer(s, &a))
		return;
	run->timing.lock_wait_us += a.lock_wait_us;
	if (a.queued)
		warnings_add(&s->warnings, WARNING_WARNING, 1105,
			     slice_str("The write is queued at this replica, not yet replicated"));
	if (run->purpose == FOR_CALL) {
		calls_answered(s, &a);
		return;
	}
	if (run->step != SQL_STEP_NONE)
		a.status = transaction_stepped(s, &a);
	if (run->purpose == FOR_NOBODY ||
	    (run->flags & SQL_NONLOCKING && nonlocking_reads_go_on(s, &a)))
		return;
	bool for_catalog = run->purpose == FOR_CATALOG;
	if (for_catalog) {
		run->purpose = run->waits;
		run->prepared = run->waits_prepared;
	}
	if (a.status && run->d.falls_back && run->d.notes)
		warnings_clear(&s->warnings); /* the warning says that it was executed */
	if (run->purpose == FOR_PREREQUISITE)
		prerequisite_answered(s, &a);
	else
		continue_statement(s, &a, outcome_of(run, &a, for_catalog));
}

/* DDL and statements that wait for others need more than the connection's own state. */
static bool ends_here(const struct mysql_session *s)
{
	const struct query_run *run = &s->run;

	if (sql_is_fenced(run->identity.sequence))
		return false;
	if (run->purpose == FOR_END)
		return run->after == AFTER_OK && !run->d.release;
	return run->purpose == FOR_QUERY && !transaction_defines(&run->d) &&
	       (run->d.kind == PLAN_READ || run->d.kind == PLAN_WRITE ||
		run->step != SQL_STEP_NONE);
}

bool answer_take_here(struct mysql_session *s)
{
	struct query_run *run = &s->run;
	struct isolation_rows own;
	struct sql_answer a;

	if (!ends_here(s) || s->load || s->atomic.on || run->status || query_has_more(s) ||
	    !sql_answer_decode(buf_slice(&run->answer.bytes), &a) || a.status || a.queued ||
	    isolation_rows_get(&a, &own))
		return false;
	s->state = SESSION_IDLE;
	run->timing.lock_wait_us += a.lock_wait_us;
	transaction_stepped(s, &a);
	if (run->purpose == FOR_END)
		transaction_ended(s);
	else
		put_results(s, &a);
	return true;
}
