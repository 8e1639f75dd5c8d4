#include "agent/mysql/session/transaction.h"

#include "agent/mysql/session/failover.h"
#include "agent/mysql/session/procedure.h"
#include "agent/mysql/session/session.h"
#include "agent/mysql/session/submit.h"
#include "agent/request/base/sessions.h"
#include "agent/request/local_node.h"
#include "common/clock.h"
#include "common/invariant.h"
#include "common/proto/user_shard.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

/* CREATE, ALTER, DROP, TRUNCATE, ANALYZE and OPTIMIZE commit the open transaction, as in MySQL. */
bool transaction_defines(const struct plan *d)
{
	return d->changes_schema || d->defines;
}

/* Rows of temporary tables may change in a transaction that only reads, their definitions may not.
 */
bool transaction_forbids(const struct mysql_session *s)
{
	const struct plan *d = &s->run.d;

	if (d->kind != PLAN_WRITE || d->temporary == TEMPORARY_LOCKED ||
	    (d->temporary >= TEMPORARY_CHANGED && !transaction_defines(d)))
		return false;
	return s->in_transaction ? s->read_only : s->variables.read_only || s->next_read_only;
}

void transaction_enter(struct mysql_session *s)
{
	/* The leader would keep the locks of the previous one. */
	INVARIANT(!s->open);
	read_views_done(s);
	transaction_free_savepoints(s);
	buf_clear(&s->read_log.entries);
	session_begin_transaction(s->listed, s->chosen, s->read_only);
	s->in_transaction = true;
	s->has_work = false;
	s->loss = LOSS_NONE;
	s->failed = FAILED_NOT_ONLY;
	s->serial_shard[0] = 0;
	s->transaction_number = ++s->identity.transaction;
	if (s->failover)
		replayable_note_undo(&s->failover->replayable, slice_str(""));
	s->level = local_feature_on(s->shared->service, FEATURE_ISOLATION) ? s->chosen
									   : ISOLATION_NATIVE;
	s->read_views.on = s->level >= ISOLATION_REPEATABLE_READ;
	if (s->level == ISOLATION_NATIVE && s->chosen != ISOLATION_REPEATABLE_READ)
		warnings_add(&s->warnings, WARNING_NOTE, 138,
			     slice_str("The isolation level takes full effect only when all nodes "
				       "are upgraded; see 'drover status'"));
}

static void enter_next(struct mysql_session *s, bool read_only)
{
	s->read_only = read_only || s->next_read_only || s->variables.read_only;
	s->chosen = s->next_level ? s->next_level : s->variables.isolation;
	s->next_read_only = false;
	s->next_level = 0;
	transaction_enter(s);
}

void transaction_begin_for_call(struct mysql_session *s)
{
	s->read_only = s->variables.read_only || s->next_read_only;
	s->chosen = ISOLATION_READ_COMMITTED;
	transaction_enter(s);
}

void transaction_leave(struct mysql_session *s)
{
	s->in_transaction = s->open = s->has_work = false;
	s->loss = LOSS_NONE;
	read_views_done(s);
}

static bool is_transactional(const struct plan *d)
{
	return (d->names_tables || d->kind == PLAN_SAVEPOINT) && d->kind != PLAN_DATABASE &&
	       !transaction_defines(d) && !d->commits;
}

void transaction_begin_implicitly(struct mysql_session *s)
{
	if (!s->in_transaction && !s->variables.autocommit && is_transactional(&s->run.d) &&
	    !transaction_forbids(s))
		enter_next(s, false);
}

static int refuse_second(const char *first, const char *second, struct err *e)
{
	if (user_shard_number(first) || user_shard_number(second))
		return err_set(e, ERR_UNSUPPORTED,
			       "A transaction cannot span user shards (%s and %s): per-user tables "
			       "are stored apart from other tables; commit first",
			       first, second);
	return err_set(e, ERR_UNSUPPORTED,
		       "This version of drover doesn't yet support 'one transaction in two "
		       "databases' (%s and %s)",
		       first, second);
}

int transaction_check_shard(struct mysql_session *s, struct err *e)
{
	const char *database = s->run.database;

	if (!s->in_transaction || s->chosen != ISOLATION_SERIALIZABLE || !s->run.d.names_tables ||
	    !(user_shard_number(database) ||
	      local_user_shards(s->shared->service, slice_str(database))))
		return 0;
	if (s->serial_shard[0] && strcasecmp(s->serial_shard, database) != 0)
		return refuse_second(s->serial_shard, database, e);
	memcpy(s->serial_shard, database, sizeof s->serial_shard);
	return 0;
}

void transaction_choose_place(struct mysql_session *s)
{
	if (!s->in_transaction || s->open || s->read_views.first || !is_transactional(&s->run.d) ||
	    !local_is_offline(s->shared->service, slice_str(s->run.database)))
		return;
	s->level = ISOLATION_NATIVE;
	s->read_views.on = false;
}

bool transaction_is_bound(const struct mysql_session *s)
{
	return s->open && s->failed != FAILED_ONLY;
}

static void released(struct mysql_session *s, const struct sql_answer *a)
{
	(void)a;
	query_run_sql(s);
}

bool transaction_moves(struct mysql_session *s)
{
	const struct plan *d = &s->run.d;

	if (!s->open || transaction_is_bound(s) || !is_transactional(d) ||
	    (d->kind != PLAN_WRITE && !d->locks) ||
	    strcasecmp(s->transaction_database, s->run.database) == 0)
		return false;
	s->failed = FAILED_RELEASING;
	prerequisite_send(s, &(struct prerequisite_request){.database = s->transaction_database,
							    .step = SQL_STEP_ROLLBACK,
							    .then = released});
	return true;
}

int transaction_step(struct mysql_session *s, bool nonlocking, enum sql_step *ret_step,
		     struct err *e)
{
	const struct plan *d = &s->run.d;
	bool savepoint = d->kind == PLAN_SAVEPOINT;

	*ret_step = SQL_STEP_NONE;
	INVARIANT(!s->open || (s->in_transaction && !s->tried));
	if (transaction_forbids(s))
		return my_refuse(e, 1792, "25006",
				 "Cannot execute statement in a READ ONLY transaction.");

	if (!s->in_transaction && is_transactional(d))
		s->next_read_only = false; /* the statement is the next transaction */
	if (!s->in_transaction || !is_transactional(d) ||
	    (nonlocking && !transaction_is_bound(s) && s->level == ISOLATION_READ_COMMITTED))
		return 0;
	if (!s->open) {
		s->read_log.sent = 0;
		s->identity.transaction++;
		s->opened_ms = clock_mono_ms();
		s->transaction_client = s->identity.client;
		memcpy(s->transaction_database, s->run.database, sizeof s->run.database);
		*ret_step = SQL_STEP_FIRST;
		return 0;
	}
	if (savepoint)
		memcpy(s->run.database, s->transaction_database, sizeof s->run.database);
	if (strcasecmp(s->transaction_database, s->run.database) == 0)
		*ret_step = SQL_STEP_NEXT;
	else if (!nonlocking && (d->kind != PLAN_READ || d->locks))
		return refuse_second(s->transaction_database, s->run.database, e);
	return 0;
}

uint32_t transaction_flags(struct mysql_session *s)
{
	const struct query_run *run = &s->run;

	if (run->step == SQL_STEP_NONE)
		return (run->d.kind == PLAN_WRITE || run->d.locks) &&
				       local_feature_on(s->shared->service, FEATURE_ISOLATION)
			       ? isolation_flags(s->variables.isolation)
			       : 0;
	if (s->level == ISOLATION_NATIVE)
		return 0;
	if (run->snapshot_client)
		return SQL_SNAPSHOT;
	read_views_note_step(s);
	nonlocking_reads_put_context(s);
	return isolation_flags(s->level) | SQL_CONTEXT;
}

bool transaction_ends_first(struct mysql_session *s)
{
	const struct plan *d = &s->run.d;
	bool defines = d->kind == PLAN_DATABASE ||
		       ((d->commits || (d->kind == PLAN_WRITE && transaction_defines(d))) &&
			d->temporary != TEMPORARY_MADE);
	bool ends = d->kind == PLAN_BEGIN || d->kind == PLAN_COMMIT || d->kind == PLAN_ROLLBACK;

	if ((ends || (defines && d->temporary < TEMPORARY_CHANGED)) &&
	    procedure_function_depth(s->procedure)) {
		query_refuse(s, 1422, "HY000",
			     "Explicit or implicit commit is not allowed in stored function or "
			     "trigger.");
		return true;
	}
	if (!s->in_transaction || (!defines && d->kind != PLAN_BEGIN) ||
	    (defines && s->read_only && transaction_defines(d))) /* such DDL is refused later */
		return false;
	if (!s->open && !s->tried && !s->read_views.first && !s->loss) {
		s->in_transaction = false;
		return false;
	}
	s->run.after = AFTER_STATEMENT;
	transaction_end(s, SQL_STEP_COMMIT);
	return true;
}

void transaction_begin(struct mysql_session *s)
{
	locked_leave(s);
	enter_next(s, s->run.d.read_only);
}

static void aborted(struct mysql_session *s, const struct sql_answer *a)
{
	(void)a;
	query_fail_err(s, &s->aborted);
}

/* After a lost consistent snapshot every statement fails instead, since dump tools may go on. */
bool transaction_aborts(struct mysql_session *s, const struct err *why)
{
	if (!s->in_transaction || s->loss || (s->read_views.consistent && !s->open))
		return false;
	if (!s->open) {
		loss_begin(s);
		return false;
	}
	s->aborted = *why;
	s->run.again = false;
	prerequisite_send(s, &(struct prerequisite_request){.database = s->transaction_database,
							    .step = SQL_STEP_ROLLBACK,
							    .then = aborted});
	return true;
}

void transaction_end(struct mysql_session *s, enum sql_step step)
{
	if (step == SQL_STEP_COMMIT && loss_refuses_commit(s))
		return;
	s->has_work = false;
	s->loss = LOSS_NONE;
	if (!s->in_transaction) { /* for AND CHAIN */
		s->read_only = s->variables.read_only;
		s->chosen = s->variables.isolation;
	}
	if (read_views_release(s, step))
		return;
	s->run.purpose = FOR_END;
	s->run.snapshot_client = 0;
	s->run.step = s->tried ? SQL_STEP_ROLLBACK : step;
	if (!s->open && !s->tried) {
		s->in_transaction = false;
		transaction_ended(s);
		return;
	}
	memcpy(s->run.database, s->transaction_database, sizeof s->run.database);
	submit_query(s, 0);
}

static int set_autocommit(struct mysql_session *s, bool on, struct err *e)
{
	struct value value = value_int(on);

	return variables_set(&s->variables, slice_str("@@autocommit"), &value, e);
}

void transaction_end_for_autocommit(struct mysql_session *s)
{
	struct err e;

	if (set_autocommit(s, false, &e)) {
		query_fail_err(s, &e);
		return;
	}
	s->run.after = AFTER_AUTOCOMMIT;
	transaction_end(s, SQL_STEP_COMMIT);
}

void transaction_ended(struct mysql_session *s)
{
	struct query_run *run = &s->run;
	enum after after = run->after;
	struct err e;

	run->after = AFTER_OK;
	run->purpose = FOR_QUERY;
	if (after == AFTER_AUTOCOMMIT && set_autocommit(s, true, &e)) {
		query_fail_err(s, &e);
		return;
	}
	switch (after) {
	case AFTER_OK:
	case AFTER_AUTOCOMMIT:
		s->next_read_only = false;
		s->next_level = 0;
		if (run->d.chain)
			transaction_enter(s);
		if (run->d.release && !s->procedure) {
			run->at.p = run->at.end;
			s->closing = true;
		}
		query_succeed(s, 0, 0);
		break;
	case AFTER_STATEMENT:
		query_choose_database(s);
		query_run(s);
		break;
	case AFTER_COMMAND:
		s->client->repeat_command(s);
		break;
	}
}

bool transaction_lost_contact(int status)
{
	return status == ERR_NOT_LEADER || status == ERR_UNKNOWN_OUTCOME || status == ERR_CLOSED ||
	       status == ERR_UNREACHABLE;
}

/* The transaction of an atomic call is not the client's. */
static void note_work(struct mysql_session *s)
{
	const struct query_run *run = &s->run;
	bool may_write = run->d.kind == PLAN_WRITE ||
			 (run->d.kind == PLAN_AUTO && !(run->flags & SQL_NONLOCKING));

	s->has_work |=
		s->open && (may_write || run->flags & SQL_LOCK) && !(s->atomic.on && s->atomic.own);
}

int transaction_stepped(struct mysql_session *s, const struct sql_answer *a)
{
	int status = a->status;

	if (s->run.step != SQL_STEP_NONE && s->failover)
		replayable_stepped(s, a);
	if (s->run.step != SQL_STEP_NONE && nonlocking_reads_has_run(s, a))
		nonlocking_reads_log(s, a);
	if (s->run.step != SQL_STEP_NONE && s->run.snapshot_client)
		return read_views_stepped(s, a);
	if (s->run.step != SQL_STEP_NONE && status == 0)
		s->answered_early = a->index == 0 && s->run.purpose != FOR_PREREQUISITE;
	INVARIANT(s->run.step != SQL_STEP_FIRST || !s->open);
	INVARIANT((s->run.step != SQL_STEP_NEXT && s->run.step != SQL_STEP_COMMIT) || s->open);
	switch (s->run.step) {
	case SQL_STEP_NONE:
		return status;
	case SQL_STEP_FIRST:
		/* A failed first statement changed nothing: the next statement counts as the first
		 * again, unless the failure may have left locks. */
		s->open = status == 0 || (status == ERR_SQL && s->level == ISOLATION_SERIALIZABLE);
		s->failed = !s->open && status == ERR_SQL && s->run.d.kind == PLAN_WRITE &&
					    s->level != ISOLATION_NATIVE
				    ? FAILED_ONLY
				    : FAILED_NOT_ONLY;
		s->open |= s->failed == FAILED_ONLY;
		s->tried = !s->open && (status == ERR_SQL || status == ERR_LOCKED ||
					status == ERR_TIMEOUT || status == ERR_OUTDATED);
		if (status == ERR_CONFLICT)
			loss_begin(s);
		note_work(s);
		return status;
	case SQL_STEP_NEXT:
		if (transaction_lost_contact(status))
			status = ERR_CONFLICT;
		if (status == ERR_CONFLICT)
			loss_begin(s);
		note_work(s);
		if (status == 0 && !(s->run.flags & SQL_NONLOCKING))
			s->failed = FAILED_NOT_ONLY;
		return status;
	case SQL_STEP_COMMIT:
		s->in_transaction = s->open = false;
		s->atomic.committed_early |= s->atomic.on && !status;
		if (status)
			s->run.after = AFTER_OK;
		return status;
	case SQL_STEP_ROLLBACK:
		s->open = s->tried = false;
		if (s->failed != FAILED_RELEASING)
			loss_begin(s); /* after the client's own ROLLBACK, it has no work */
		s->failed = FAILED_NOT_ONLY;
		return 0;
	}
	return status;
}

/* --- savepoints --- */

/* In MySQL a savepoint takes the place of an older one of its name; in SQLite both stay. So each
 * gets a name of its own. Those that are set before the leader has the transaction have the id 0
 * (ISOLATION_START_SAVEPOINT). */
struct savepoint {
	struct savepoint *below;
	uint64_t id;
	unsigned depth; /* of the function that has set it; each has its own names */
	size_t name_n;
	uint8_t name[];
};

/* Frees those above `keep`. */
static void forget(struct mysql_session *s, const struct savepoint *keep)
{
	while (s->savepoints != keep) {
		struct savepoint *top = s->savepoints;
		s->savepoints = top->below;
		free(top);
	}
}

void transaction_free_savepoints(struct mysql_session *s)
{
	forget(s, NULL);
}

void transaction_leave_function(struct mysql_session *s, unsigned depth)
{
	while (s->savepoints && s->savepoints->depth >= depth)
		forget(s, s->savepoints->below);
}

static struct savepoint **find(struct mysql_session *s, struct slice name)
{
	unsigned depth = procedure_function_depth(s->procedure);
	struct savepoint **at = &s->savepoints;

	while (*at &&
	       ((*at)->depth != depth || !my_name_eq(slice_of((*at)->name, (*at)->name_n), name)))
		at = &(*at)->below;
	return at;
}

static void ask(struct mysql_session *s, const char *verb, uint64_t id)
{
	const struct ast *x = s->run.d.tree;
	char sql[64];

	snprintf(sql, sizeof sql, "%s s%" PRIu64, verb, id);
	query_replace(s, sql);
	s->run.d.kind = PLAN_SAVEPOINT;
	s->run.d.tree = x;
	query_run_sql(s);
}

static void succeed_locally(struct mysql_session *s)
{
	transaction_savepoint_done(s);
	query_succeed(s, 0, 0);
}

void transaction_savepoint(struct mysql_session *s, const struct ast *x)
{
	if (!s->in_transaction && !s->variables.autocommit && x->word == W_SAVEPOINT)
		enter_next(s, false);
	bool local = s->in_transaction && !transaction_is_bound(s) &&
		     (s->level != ISOLATION_NATIVE || read_views_active(s));

	if (!s->open && !local) /* discard the savepoints of an earlier transaction */
		forget(s, NULL);
	if (x->word == W_SAVEPOINT) {
		if (local)
			succeed_locally(s);
		else if (s->in_transaction)
			ask(s, "SAVEPOINT", ++s->savepoint_ids);
		else
			query_succeed(s, 0, 0);
		return;
	}
	const struct savepoint *p = *find(s, x->text);
	if (!p)
		query_refuse(s, 1305, "42000", "SAVEPOINT %.*s does not exist",
			     (int)(x->text.n < 256 ? x->text.n : 256), (const char *)x->text.p);
	else if (local || (p->id == 0 && x->word == W_RELEASE))
		succeed_locally(s);
	else
		ask(s, x->word == W_RELEASE ? "RELEASE" : "ROLLBACK TO", p->id);
}

void transaction_savepoint_done(struct mysql_session *s)
{
	const struct ast *x = s->run.d.tree;
	struct savepoint **at = find(s, x->text), *old = *at;

	if (x->word == W_SAVEPOINT) {
		struct savepoint *p = malloc(sizeof *p + x->text.n);
		if (old) {
			*at = old->below;
			free(old);
		}
		if (!p)
			return; /* a later ROLLBACK TO reports that the savepoint does not exist */
		p->below = s->savepoints;
		p->id = transaction_is_bound(s) ? s->savepoint_ids : 0;
		p->depth = procedure_function_depth(s->procedure);
		p->name_n = x->text.n;
		memcpy(p->name, x->text.p, x->text.n);
		s->savepoints = p;
	} else if (old) {
		struct read_view *snapshot = read_views_find(s, s->transaction_database);
		if (snapshot && x->word != W_RELEASE)
			snapshot->records = 0;
		forget(s, x->word == W_RELEASE ? old->below : old);
	}
}
