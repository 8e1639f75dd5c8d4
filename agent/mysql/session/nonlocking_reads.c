#include "agent/mysql/session/nonlocking_reads.h"

#include "agent/mysql/session/answer.h"
#include "agent/mysql/session/session.h"
#include "agent/mysql/session/submit.h"

bool nonlocking_reads_include(const struct mysql_session *s, bool locks)
{
	const struct plan *d = &s->run.d;

	return s->in_transaction && s->level != ISOLATION_NATIVE && !locks &&
	       !s->run.reads_latest && d->names_tables &&
	       (d->kind == PLAN_READ || d->kind == PLAN_SET || d->kind == PLAN_AUTO);
}

static void ask_again(struct mysql_session *s, const struct sql_answer *a)
{
	if (a->status == ERR_OUTDATED)
		read_views_refuse_redefined(s);
	else if (a->status)
		answer_fail(s, a);
	else
		query_run_sql(s);
}

static void read_snapshot(struct mysql_session *s, struct read_view *p,
			  const struct isolation_rows *own)
{
	struct query_run *run = &s->run;

	buf_clear(&run->context);
	isolation_context_put(&run->context, &(struct isolation_context){.records = p->records,
									 .data = own->rows});
	p->records = own->records;
	if (own->more) {
		prerequisite_send(s, &(struct prerequisite_request){.database = p->database,
								    .sql = slice_str("SELECT 1"),
								    .flags = SQL_CONTEXT,
								    .step = SQL_STEP_NEXT,
								    .client = p->client,
								    .then = ask_again});
		return;
	}
	read_views_use(s, p);

	submit_query(s, SQL_NONLOCKING | SQL_CONTEXT);
}

static bool lacks_object(const struct sql_answer *a)
{
	enum reason reason = a->status == ERR_SQL ? a->detail.reason : REASON_NONE;

	return reason == REASON_NO_TABLE || reason == REASON_NO_COLUMN ||
	       reason == REASON_NO_INDEX || reason == REASON_NO_FUNCTION;
}

bool nonlocking_reads_has_run(const struct mysql_session *s, const struct sql_answer *a)
{
	return a->status == 0 || s->parts.first_id || (a->status == ERR_SQL && !lacks_object(a));
}

bool nonlocking_reads_go_on(struct mysql_session *s, const struct sql_answer *a)
{
	struct query_run *run = &s->run;
	struct read_view *p = read_views_find(s, run->database);
	struct isolation_rows own;
	/* Has the leader sent the query back to this node's snapshot? It does so only for a query
	 * that it could prepare, or that was planned for the snapshot. */
	bool sent_back = run->snapshot_client && run->flags & SQL_CONTEXT;
	bool too_new =
		sent_back && ((lacks_object(a) && run->d.schema) ||
			      (a->status == ERR_OUTDATED && (run->plans_newest || !run->d.schema)));

	if (p && isolation_rows_get(a, &own)) {
		read_snapshot(s, p, &own);
	} else if (a->status == ERR_REFUSED && run->d.kind == PLAN_AUTO) {
		run->reads_latest = true;
		query_run_sql(s);
	} else if (too_new) {
		read_views_refuse_redefined(s);
	} else if (lacks_object(a) && !s->read_views.consistent &&
		   read_views_for_plan(s, run->database)) {
		run->plans_newest = true; /* to tell a newer table from a missing one */
		run->at.p = run->at.end - run->left;
		query_step(s);
	} else {
		return false;
	}
	return true;
}

bool nonlocking_reads_are_validated(const struct mysql_session *s)
{
	return s->level == ISOLATION_SERIALIZABLE || s->variables.snapshot_isolation;
}

/* The leader cannot repeat a query of several databases, so it may have read anything in each. */
static void log_attached(struct mysql_session *s)
{
	const struct plan *d = &s->run.d;
	struct buf *log = &s->read_log.entries;

	for (unsigned i = 0; i <= d->attached_n; i++) {
		struct read_view *p =
			read_views_find(s, i ? d->attached[i - 1].database : d->database);
		if (!p || p->unlogged)
			continue;
		p->unlogged = log->len > ISOLATION_READS_BYTES_MAX;
		isolation_read_put(log,
				   &(struct isolation_read){.namespace = slice_str(p->database),
							    .snapshot = p->index,
							    .statements = slice_str("")});
	}
}

static uint64_t hash_of(const struct mysql_session *s, const struct sql_answer *a)
{
	if (s->parts.first_id)
		return s->parts.first_id; /* a random number, which no result matches */
	return a->status ? ISOLATION_FAILED : sql_results_hash(a->results);
}

void nonlocking_reads_log(struct mysql_session *s, const struct sql_answer *a)
{
	const struct query_run *run = &s->run;
	struct read_view *p = read_views_find(s, run->database);
	struct buf *log = &s->read_log.entries;
	struct isolation_rows own;
	struct sql_request q;

	if (!a->status && !run->snapshot_client && nonlocking_reads_are_validated(s))
		s->read_log.sent = log->len;
	if (run->attached.len) {
		log_attached(s);
		return;
	}
	if (!p || p->unlogged || !(run->flags & SQL_NONLOCKING) || isolation_rows_get(a, &own) ||
	    !sql_request_decode(buf_slice(&run->body), &q))
		return;
	p->unlogged = log->len + q.statements.n > ISOLATION_READS_BYTES_MAX;
	isolation_read_put(log, &(struct isolation_read){
					.namespace = q.namespace,
					.snapshot = run->snapshot_client ? a->index : p->index,
					.results_hash = hash_of(s, a),
					.statements_n = p->unlogged ? 0 : q.statements_n,
					.statements = p->unlogged ? slice_str("") : q.statements});
}

void nonlocking_reads_put_context(struct mysql_session *s)
{
	struct query_run *run = &s->run;
	const struct read_view *p = read_views_find(s, run->database);
	const struct read_log *log = &s->read_log;
	struct isolation_context c = {.snapshot = p ? p->index : 0,
				      .records = p ? p->records : 0,
				      .offset = log->sent,
				      .data = slice_str("")};
	bool sends = nonlocking_reads_are_validated(s) && run->step != SQL_STEP_ROLLBACK;

	if (sends && log->entries.len > log->sent)
		c.data = slice_of(log->entries.data + log->sent, log->entries.len - log->sent);
	buf_clear(&run->context);
	isolation_context_put(&run->context, &c);
	run->context.failed |= sends && !buf_ok(&log->entries);
}
