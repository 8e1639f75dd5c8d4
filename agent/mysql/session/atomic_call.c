#include "agent/mysql/session/atomic_call.h"

#include "agent/mysql/session/answer.h"
#include "agent/mysql/session/procedure.h"
#include "agent/mysql/session/session.h"
#include "agent/mysql/session/transaction.h"

#include <inttypes.h>
#include <stdio.h>
#include <strings.h>

void atomic_call_done(struct atomic_call *u)
{
	budget_clear(&u->answer);
	buf_done(&u->answer.bytes);
}

static void ask(struct mysql_session *s, const char *verb, atomic_call_then *then)
{
	char sql[64];

	snprintf(sql, sizeof sql, "%s s%" PRIu64, verb, s->atomic.savepoint);
	prerequisite_send(
		s, &(struct prerequisite_request){.database = s->transaction_database,
						  .sql = slice_str(sql),
						  .savepoint = true,
						  .step = s->open ? SQL_STEP_NEXT : SQL_STEP_FIRST,
						  .then = then});
}

/* A unit that could not be ended must not be committed with the rest of its transaction. */
static void fail_to_end(struct mysql_session *s, const struct sql_answer *a)
{
	char text[ERR_TEXT_MAX];

	if (!s->open) {
		answer_fail(s, a);
		return;
	}
	snprintf(text, sizeof text,
		 "the transaction was rolled back, because a statement could be neither completed "
		 "nor undone: %.*s",
		 (int)a->message.n, a->message.n ? (const char *)a->message.p : "");
	atomic_store(&s->stop, false);
	query_fail(s, ERR_CONFLICT, text);
}

/* Returns false if the leader does not have the transaction, which has then ended. */
static bool end(struct mysql_session *s, enum sql_step step, atomic_call_then *then)
{
	if (!s->open && !s->tried) {
		s->in_transaction = false;
		return false;
	}
	prerequisite_send(
		s, &(struct prerequisite_request){.database = s->transaction_database,
						  .step = s->tried ? SQL_STEP_ROLLBACK : step,
						  .then = then});
	return true;
}

/* --- the beginning --- */

static void go_on(struct mysql_session *s, const struct sql_answer *a)
{
	if (a->status) {
		s->atomic.on = false;
		answer_fail(s, a);
	} else {
		query_run(s);
	}
}

static bool may_lock(const struct mysql_session *s)
{
	return query_may_write(s) && !(s->in_transaction ? s->read_only : s->variables.read_only) &&
	       local_feature_on(s->shared->service, FEATURE_ISOLATION);
}

/* A transaction that the leader does not have yet begins with the savepoint 0, except below
 * feature level 3. There the unit's savepoint is made its first step. */
static bool needs_savepoint(struct mysql_session *s)
{
	enum sql_step step;
	struct err ignored;

	return transaction_is_bound(s) ||
	       (s->in_transaction && !read_views_active(s) &&
		!local_feature_on(s->shared->service, FEATURE_ISOLATION) &&
		transaction_step(s, false, &step, &ignored) == 0);
}

bool atomic_call_begins(struct mysql_session *s)
{
	struct atomic_call *u = &s->atomic;
	struct plan *d = &s->run.d;

	if (d->reads_written && !d->locks && !d->attached_n && may_lock(s))
		d->locks = d->locks_nested = true;
	bool writes = (d->kind == PLAN_WRITE || d->locks) && !transaction_defines(d),
	     marks = d->kind == PLAN_SESSION && d->tree->kind == AST_SAVEPOINT;

	u->on &= s->in_transaction; /* a procedure or a deadlock has ended it */
	if (u->on && u->own && writes && s->open &&
	    strcasecmp(s->transaction_database, s->run.database) != 0)
		return end(s, SQL_STEP_COMMIT, go_on);
	if (u->on || !(writes || marks))
		return false;
	u->loads = s->load && (s->in_transaction || !s->variables.autocommit);
	if (u->loads)
		u->depth = 0;
	else if (!procedure_in_function(s->procedure, &u->depth) ||
		 !local_feature_on(s->shared->service, FEATURE_ISOLATION))
		return false;
	transaction_begin_implicitly(s);
	u->on = true;
	u->own = !s->in_transaction;
	u->savepoint = needs_savepoint(s) ? ++s->savepoint_ids : 0;
	if (u->own)
		transaction_begin_for_call(s);
	if (u->savepoint)
		ask(s, "SAVEPOINT", go_on);
	return u->savepoint;
}

/* --- success --- */

static void committed(struct mysql_session *s, const struct sql_answer *a)
{
	struct atomic_call *u = &s->atomic;
	struct held_answer kept = budget_take(&u->answer);
	struct sql_answer result = {0};

	if (a->status) {
		budget_clear(&kept);
		buf_done(&kept.bytes);
		fail_to_end(s, a);
		return;
	}
	budget_clear(&s->run.answer);
	buf_done(&s->run.answer.bytes);
	s->run.answer = kept;
	sql_answer_decode(buf_slice(&kept.bytes), &result); /* as it was before */
	u->then(s, &result);
}

bool atomic_call_commits(struct mysql_session *s, atomic_call_then *then)
{
	struct atomic_call *u = &s->atomic;

	if (!u->on || procedure_depth(s->procedure) > u->depth || (u->loads && s->load))
		return false;
	u->on = false;
	if (!s->in_transaction || (!u->own && !u->savepoint))
		return false;
	if (!s->open && !s->tried) {
		s->in_transaction = false;
		return false;
	}
	u->then = then;
	u->answer = budget_take(&s->run.answer);
	if (u->own)
		end(s, SQL_STEP_COMMIT, committed);
	else
		ask(s, "RELEASE", committed);
	return true;
}

static void succeed(struct mysql_session *s, const struct sql_answer *a)
{
	(void)a;
	query_succeed(s, s->atomic.affected, s->atomic.last_id);
}

bool atomic_call_succeeds(struct mysql_session *s, uint64_t affected, uint64_t last_id)
{
	s->atomic.affected = affected;
	s->atomic.last_id = last_id;
	return atomic_call_commits(s, succeed);
}

/* --- failure --- */

static void report(struct mysql_session *s, const struct sql_answer *a)
{
	const struct atomic_call *u = &s->atomic;

	if (a->status)
		answer_fail(s, a);
	else
		session_error(s, u->number, u->state, u->text);
}

static void rolled_back(struct mysql_session *s, const struct sql_answer *a)
{
	struct read_view *snapshot = read_views_find(s, s->transaction_database);

	if (snapshot)
		snapshot->records = 0;
	if (a->status)
		fail_to_end(s, a);
	else if (s->atomic.savepoint)
		ask(s, "RELEASE", report);
	else
		report(s, a);
}

bool atomic_call_undoes(struct mysql_session *s, unsigned depth, unsigned number, const char *state,
			const char *text)
{
	struct atomic_call *u = &s->atomic;

	if (!u->on || depth > u->depth)
		return false;
	u->on = false;
	if (s->lost || !s->in_transaction || (!u->own && !s->open))
		return false;
	u->number = number;
	snprintf(u->state, sizeof u->state, "%s", state);
	snprintf(u->text, sizeof u->text, "%s", text);
	s->run.again = false;
	atomic_store(&s->stop, false); /* the stop applied only to the statement */
	if (u->own)
		return end(s, SQL_STEP_ROLLBACK, report);
	ask(s, "ROLLBACK TO", rolled_back);
	return true;
}
