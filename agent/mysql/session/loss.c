#include "agent/mysql/session/loss.h"

#include "agent/mysql/session/session.h"
#include "agent/mysql/session/transaction.h"

void loss_begin(struct mysql_session *s)
{
	bool has_work = s->has_work;

	transaction_leave(s);
	if (!has_work)
		return;
	s->in_transaction = s->has_work = true;
	s->loss = LOSS_WORK;
}

static bool writes_or_locks(const struct query_run *run)
{
	const struct plan *d = &run->d;

	if (run->purpose != FOR_QUERY && run->purpose != FOR_SET)
		return false;
	return d->kind == PLAN_WRITE || d->locks || d->verb == W_INSERT || d->verb == W_REPLACE ||
	       d->verb == W_UPDATE || d->verb == W_DELETE;
}

void loss_reported(struct mysql_session *s)
{
	if (s->loss == LOSS_READS || (s->loss && writes_or_locks(&s->run)))
		transaction_leave(s);
}

static void refuse(struct mysql_session *s, enum loss loss)
{
	if (loss == LOSS_UNCERTAIN)
		query_refuse(s, 1105, "HY000",
			     "Outcome unknown: the transaction ended when its node failed, and may "
			     "have been committed; this statement was not executed");
	else
		query_refuse(
			s, 1213, "40001",
			"The transaction was rolled back, because of a conflict, a time limit or "
			"a node's failure; %stry restarting transaction",
			s->loss ? "send ROLLBACK, and " : "");
}

bool loss_refuses_statement(struct mysql_session *s)
{
	const struct plan *d = &s->run.d;
	enum loss loss = s->loss;

	if (!loss ||
	    !(d->names_tables || (d->kind == PLAN_SESSION && d->tree->kind == AST_SAVEPOINT)))
		return false;
	loss_reported(s);
	refuse(s, loss);
	return true;
}

bool loss_refuses_commit(struct mysql_session *s)
{
	enum loss loss = s->loss;

	if (loss < LOSS_WORK)
		return false;
	transaction_leave(s);
	s->run.after = AFTER_OK;
	refuse(s, loss);
	return true;
}
