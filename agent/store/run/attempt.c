#include "agent/store/run/attempt.h"

#include "agent/store/namespace/state.h"
#include "agent/store/run/budget.h"

struct run attempt_of(struct namespace *ns, struct store_request *r)
{
	return (struct run){.c = &ns->connection,
			    .ns = ns,
			    .r = r,
			    .rows_max = sql_rows_max(r->sql, ns->store->o.rows_max)};
}

int attempt_run(struct run *run)
{
	struct store_request *r = run->r;

	run->start = capture_mark(&run->ns->capture);
	if (!run_request(run) && !(r->status = attempt_check(run, &r->err)))
		r->status = capture_check(&run->ns->capture, &r->err);
	return r->status;
}

int attempt_check(struct run *run, struct err *e)
{
	struct namespace *ns = run->ns;
	int unresolved = 0, high = 0;
	int code = run_flush_virtual(run, e);

	if (!code)
		code = sequences_after(&ns->sequences, &ns->capture, e);
	if (code)
		return code;
	sqlite3_db_status(ns->connection.db, SQLITE_DBSTATUS_DEFERRED_FKS, &unresolved, &high, 0);
	return unresolved ? err_because(e, ERR_SQL, REASON_FOREIGN_KEY, NULL,
					"FOREIGN KEY constraint failed")
			  : run_hooks.reserve_settle(run, e);
}

int attempt_undo(struct run *run, struct slice payload, struct err *e)
{
	struct namespace *ns = run->ns;
	int code = 0;

	request_clear_results(run->r);
	ns->capture.mode = CAPTURE_OFF;
	ns->capture.shifted = false;
	capture_cut(&ns->capture, run->start);
	sequences_forget(&ns->sequences);
	if (ns->in_transaction && !sqlite3_get_autocommit(ns->connection.db) &&
	    budget_wants_rollback(ns) && namespace_run(ns, SQL_ROLLBACK, e)) {
		ns->broken = true;
		return e->code;
	}
	if (ns->in_transaction && sqlite3_get_autocommit(ns->connection.db)) {
		code = namespace_replay(ns, payload, e);
		if (!code)
			code = schema_load(&ns->schema, e);
		return code;
	}
	if (run->began) {
		code = namespace_undo(ns, SQL_ROLLBACK_TO, SQL_RELEASE, run->schema_changed, e);
	} else if (run->schema_changed) {
		namespace_schema_changed(ns);
		code = schema_load(&ns->schema, e);
	}
	if (code)
		ns->broken = true;
	return code;
}

uint32_t attempt_ms_max(const struct store_options *o, const struct sql_request *q)
{
	uint32_t asked_ms = q->limit_ms < o->write_ms_max ? q->limit_ms : o->write_ms_max;

	return o->statement_ms_max && asked_ms > o->statement_ms_max ? asked_ms
								     : o->statement_ms_max;
}

bool attempt_may_be_large(const struct namespace *ns, const struct store_request *r)
{
	const struct store_options *o = &ns->store->o;

	return !r->large && o->write_bytes_max > o->entry_bytes_max && !ns->schema.files &&
	       !(r->sql->flags & SQL_DEFINE);
}
