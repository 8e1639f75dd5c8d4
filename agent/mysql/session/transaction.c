/* The transactions of a session. The cluster's transaction (agent/store/transaction/transaction.h)
 * begins with the first statement that accesses data. */
#include "agent/mysql/wire/conn.h"

#include <stdio.h>
#include <string.h>
#include <strings.h>

/* CREATE, ALTER, DROP and TRUNCATE commit the open transaction, as in MySQL. */
bool transaction_defines(const struct plan *d)
{
	static const char *const verbs[] = {"CREATE", "ALTER", "DROP"};
	struct slice sql = d->statements_n ? plan_statement(d, 0) : slice_str("");

	if (d->defines)
		return true;
	while (sql.n && *sql.p == ' ')
		sql = slice_of(sql.p + 1, sql.n - 1);
	for (size_t i = 0; i < sizeof verbs / sizeof verbs[0]; i++)
		if (sql.n > strlen(verbs[i]) &&
		    strncasecmp((const char *)sql.p, verbs[i], strlen(verbs[i])) == 0)
			return true;
	return false;
}

/* Rows of temporary tables may change in a transaction that only reads, their definitions may not.
 */
bool transaction_forbids(const struct mysql_conn *c)
{
	const struct mysql_session *s = &c->session;
	const struct plan *d = &c->run.d;

	if (d->kind != PLAN_WRITE || d->temporary == TEMPORARY_LOCKED ||
	    (d->temporary >= TEMPORARY_CHANGED && !transaction_defines(d)))
		return false;
	return s->in_transaction ? s->read_only : s->variables.read_only;
}

int transaction_step(struct mysql_conn *c, enum sql_step *ret_step, struct err *e)
{
	struct mysql_session *s = &c->session;
	const struct plan *d = &c->run.d;
	bool savepoint = d->kind == PLAN_SAVEPOINT;

	*ret_step = SQL_STEP_NONE;
	if (transaction_forbids(c))
		return err_set(e, ERR_REFUSED,
			       "Cannot execute statement in a READ ONLY transaction.");
	if (c->run.snapshot_client) {
		*ret_step = SQL_STEP_NEXT;
		return 0;
	}
	if ((!d->names_tables && !savepoint) || d->kind == PLAN_DATABASE || transaction_defines(d))
		return 0;
	if (!s->in_transaction) {
		if (s->variables.autocommit)
			return 0;
		s->in_transaction = true;
		s->read_views.on = false;
		s->read_only = s->variables.read_only;
	}
	if (!s->open) {
		s->identity.transaction++;
		s->transaction_client = s->identity.client;
		memcpy(s->transaction_database, c->run.database, sizeof c->run.database);
		*ret_step = SQL_STEP_FIRST;
		return 0;
	}
	if (savepoint)
		memcpy(c->run.database, s->transaction_database, sizeof c->run.database);
	if (strcasecmp(s->transaction_database, c->run.database) == 0)
		*ret_step = SQL_STEP_NEXT;
	else if (d->kind != PLAN_READ || d->locks)
		return err_set(e, ERR_UNSUPPORTED,
			       "This version of drover doesn't yet support 'one transaction in two "
			       "databases' (%s and %s)",
			       s->transaction_database, c->run.database);
	return 0;
}

/* At the lower levels, clients repeat a query after a write without effect to see the newer rows.
 * Temporary tables may be newer than the snapshot. */
uint32_t transaction_flags(const struct mysql_conn *c)
{
	const struct mysql_session *s = &c->session;
	struct value level;

	if (c->run.step != SQL_STEP_NEXT || c->run.d.kind != PLAN_WRITE || c->run.d.temporary ||
	    s->next_committed || !local_feature_on(server_service(c->server), FEATURE_REPEATABLE))
		return 0;
	return variables_get(&s->variables, slice_str("transaction_isolation"), &level) &&
			       level.type == VALUE_TEXT &&
			       slice_eq(level.s, slice_str("REPEATABLE-READ"))
		       ? SQL_REPEATABLE
		       : 0;
}

bool transaction_ends_first(struct mysql_conn *c)
{
	const struct plan *d = &c->run.d;
	struct mysql_session *s = &c->session;
	bool defines =
		d->kind == PLAN_DATABASE ||
		(d->kind == PLAN_WRITE && transaction_defines(d) && d->temporary != TEMPORARY_MADE);

	if (!s->in_transaction || (!defines && d->kind != PLAN_BEGIN) ||
	    (defines && s->read_only)) /* it will be refused */
		return false;
	if (!s->open && !s->tried && !s->read_views.first) {
		s->in_transaction = false;
		return false;
	}
	c->run.after = AFTER_STATEMENT;
	transaction_end(c, SQL_STEP_COMMIT);
	return true;
}

void transaction_begin(struct mysql_conn *c)
{
	locked_leave(c);
	c->session.in_transaction = true;
	c->session.read_views.on = false;
	c->session.read_only =
		c->run.d.read_only || c->session.next_read_only || c->session.variables.read_only;
}

void transaction_end(struct mysql_conn *c, enum sql_step step)
{
	struct mysql_session *s = &c->session;

	if (read_views_release(c, step))
		return;
	c->run.purpose = FOR_END;
	c->run.snapshot_client = 0;
	c->run.step = s->tried ? SQL_STEP_ROLLBACK : step;
	if (!s->open && !s->tried) {
		s->in_transaction = false;
		transaction_ended(c);
		return;
	}
	memcpy(c->run.database, s->transaction_database, sizeof c->run.database);
	submit_query(c, 0);
}

void transaction_ended(struct mysql_conn *c)
{
	struct run *run = &c->run;
	enum after after = run->after;

	run->after = AFTER_OK;
	run->purpose = FOR_QUERY;
	c->session.next_read_only = false;
	/* AND CHAIN begins a transaction of the same kind. */
	if (after != AFTER_OK || !run->d.chain)
		c->session.read_only = c->session.next_serializable = c->session.next_committed =
			false;
	switch (after) {
	case AFTER_OK:
		c->session.in_transaction = run->d.chain;
		if (run->d.release && !c->routines) {
			run->at.p = run->at.end;
			c->closing = true;
		}
		query_succeed(c, 0, 0);
		break;
	case AFTER_STATEMENT:
		query_choose_database(c);
		query_run(c);
		break;
	case AFTER_RESET:
		mysql_reset(c);
		break;
	case AFTER_LOGIN:
		login_change_user(c, buf_slice(&run->sql));
		break;
	}
}

int transaction_stepped(struct mysql_conn *c, const struct sql_answer *a)
{
	struct mysql_session *s = &c->session;
	int status = a->status;

	if (c->run.step != SQL_STEP_NONE && c->run.snapshot_client)
		return read_views_stepped(c, a);
	switch (c->run.step) {
	case SQL_STEP_NONE:
		return status;
	case SQL_STEP_FIRST:
		/* A failed first statement changed nothing: the next statement counts as the first
		 * again. */
		s->open = status == 0;
		s->tried = status == ERR_SQL || status == ERR_LOCKED || status == ERR_TIMEOUT;
		if (status == ERR_CONFLICT)
			s->in_transaction = false;
		return status;
	case SQL_STEP_NEXT:
		/* The leader has failed, so the transaction is aborted. */
		if (status == ERR_NOT_LEADER || status == ERR_UNKNOWN_OUTCOME ||
		    status == ERR_CLOSED || status == ERR_UNREACHABLE)
			status = ERR_CONFLICT;
		if (status == ERR_CONFLICT)
			s->open = s->in_transaction = false;
		return status;
	case SQL_STEP_COMMIT:
		s->open = s->in_transaction = false;
		if (status)
			c->run.after = AFTER_OK;
		return status;
	case SQL_STEP_ROLLBACK:
		s->open = s->tried = s->in_transaction = false;
		return 0;
	}
	return status;
}

bool transaction_abandon(struct mysql_conn *c)
{
	if (!c->session.open && !c->session.tried && !c->session.read_views.first)
		return false;
	atomic_store(&c->stop, false); /* it was about the client's statements */
	if (read_views_release(c, SQL_STEP_ROLLBACK)) {
		c->run.purpose = FOR_NOBODY;
		return c->asked;
	}
	if (!c->session.open && !c->session.tried)
		return false;
	transaction_end(c, SQL_STEP_ROLLBACK);
	c->run.purpose = FOR_NOBODY;
	c->session.open = c->session.tried = false;
	return c->asked;
}
