#include "agent/store/transaction/nonlocking.h"

#include "agent/store/footprint/footprint.h"
#include "agent/store/transaction/partial.h"
#include "agent/store/transaction/steps.h"
#include "agent/store/transaction/view.h"

/* The longer time limit on the writer, for a query that is costly or impossible on the snapshot. */
#define PATIENT_MS 1000

/* What has happened to the tables of a query. */
struct table_survey {
	struct transaction *t;
	uint64_t snapshot, tables;
	bool own, others; /* a table was written by this transaction; by another, live one */
	bool changed, uncommitted;
	bool redefined; /* it wrote a table that may have been redefined since the snapshot */
	bool points;	/* it only looks up single rows by unique keys */
	uint32_t found_n;
};

bool nonlocking_has_written(const struct transaction *t, uint64_t table)
{
	const struct locks *l = &t->ns->transactions.locks;
	const struct lock *k = locks_find(l, table, &t->owner);

	return l->everything == &t->owner || (k && k->written);
}

static bool is_redefined(const struct table_survey *s, uint64_t table)
{
	const struct namespace *ns = s->t->ns;
	enum history_verdict verdict =
		history_of_definition(&ns->transactions.history, table, s->snapshot);

	return verdict == HISTORY_CHANGED ||
	       (verdict == HISTORY_UNKNOWN && ns->defined > s->snapshot);
}

static int survey(void *ctx, const struct footprint *f, struct rd params, struct err *e)
{
	struct table_survey *s = ctx;
	const struct transactions *x = &s->t->ns->transactions;

	(void)params;
	(void)e;
	s->tables |= f->tables.bits;
	s->points &= f->tables.n == 0 || (footprint_is_point(f) && f->finders_n == 1);
	for (uint32_t i = 0; i < f->tables.n; i++) {
		uint64_t table = f->tables.tables[i];
		s->own |= nonlocking_has_written(s->t, table);
		s->redefined |= nonlocking_has_written(s->t, table) && is_redefined(s, table);
		s->others |= x->live && x->live != s->t && nonlocking_has_written(x->live, table);
		s->changed |= history_table_changed(&x->history, table, s->snapshot);
		s->uncommitted |= history_table_changed(&x->history, table, x->history.committed);
	}
	return 0;
}

/* For a query that was planned with the snapshot's definitions, and may not fit the newest. */
static void survey_outdated(struct table_survey *s, const struct sql_request *q)
{
	struct err ignored;

	if (footprint_each(&s->t->ns->schema, q, survey, s, &ignored))
		for (const struct lock *k = s->t->owner.locks; k; k = k->next_owned)
			s->redefined |=
				k->object == LOCK_TABLE && k->written && is_redefined(s, k->name);
	s->own = s->changed = true;
}

/* Counts the rows that are unchanged since the snapshot, or were written by this transaction. */
static bool count_same(void *ctx, uint64_t table, uint64_t row)
{
	struct table_survey *s = ctx;
	const struct transactions *x = &s->t->ns->transactions;
	const struct lock *own = locks_find(&x->locks, row, &s->t->owner);

	s->found_n += (own && own->written) ||
		      history_of_row(&x->history, table, row, s->snapshot) == HISTORY_UNCHANGED;
	return true;
}

static int check_rows(void *ctx, const struct footprint *f, struct rd params, struct err *e)
{
	struct table_survey *s = ctx;

	if (f->tables.n == 0)
		return 0;
	s->found_n = 0;
	int code = footprint_find(&s->t->ns->connection, f->finders->stmt, &f->finders->keys,
				  params, count_same, s, e);
	return code ? code : s->found_n == f->finders->keys.n ? 0 : ERR_STALE;
}

/* Returns ERR_TIMEOUT if it needs the snapshot after all, or is too slow for the store's thread. */
static int run_here(struct table_survey *s, struct store_request *r, struct err *e)
{
	struct transaction *t = s->t;
	struct namespace *ns = t->ns;
	bool patient =
		t->level != ISOLATION_READ_COMMITTED &&
		(ns->defined > s->snapshot || (s->own && transact_bytes(t) > ISOLATION_ROWS_BYTES));
	bool writes;
	int code = 0;

	if (s->own && partial_is_worthwhile(t) && t->rows <= PARTIAL_RECORDS_MAX)
		code = transact_resume_tables(t, partial_with_parents(t, s->tables), e);
	else if (s->own)
		code = steps_resume(t, r, e);
	else if (s->others)
		code = transact_park(ns, e);

	if (code)
		return code;
	connection_limit(&ns->connection, 0);
	connection_start_clock(&ns->connection);
	if (s->changed && footprint_each(&ns->schema, r->sql, check_rows, s, e))
		r->status = ERR_TIMEOUT;
	else
		view_run_here(ns, r, patient ? PATIENT_MS : VIEW_QUERY_MS, &writes);
	r->settled = (s->changed || !s->uncommitted) &&
		     ns->defined <= ns->transactions.history.committed;
	code = view_recover(ns, e);
	return code ? code : r->status == ERR_TIMEOUT ? ERR_TIMEOUT : 0;
}

/* Tells the client's node to run the query on its snapshot, and sends the transaction's own rows if
 * needed. The node already has those of the first `records` records. */
static int send_back(const struct table_survey *s, uint64_t records, struct store_request *r,
		     struct err *e)
{
	r->status = 0;
	r->results_n = 0;
	r->settled = !s->redefined;
	buf_clear(&r->results);
	if (s->redefined) {
		r->status = err_because(&r->err, ERR_SQL, REASON_REDEFINED, NULL,
					"a table was redefined after the snapshot");
		return 0;
	}
	return nonlocking_put_rows(s->t, records, s->own, r, e);
}

int nonlocking_read(struct transaction *t, struct store_request *r, bool *ret_done, struct err *e)
{
	struct namespace *ns = t->ns;
	struct isolation_context context;
	bool latest = t->level == ISOLATION_READ_COMMITTED;
	int code = ns->transactions.locks.everything ? transact_park(ns, e) : 0;

	*ret_done = true;
	if (code)
		return code;
	isolation_context_get(r->sql, &context);
	struct table_survey s = {.t = t, .snapshot = context.snapshot, .points = true};
	r->status = planned_check(r->sql, ns->defined, &r->err);
	if (r->status && !latest) {
		survey_outdated(&s, r->sql);
	} else if (r->status ||
		   (r->status = footprint_each(&ns->schema, r->sql, survey, &s, &r->err))) {
		return view_recover(ns, e);
	}
	s.changed &= !latest;
	code = s.changed && (r->status || !s.points) ? ERR_TIMEOUT : run_here(&s, r, e);
	if (code == ERR_TIMEOUT && latest) {
		*ret_done = false;
		return 0;
	}
	if (code == ERR_TIMEOUT)
		code = send_back(&s, context.records, r, e);
	if (code != ERR_CONFLICT)
		return code;
	r->status = code;
	r->err = *e;
	return 0;
}
