#include "agent/store/transaction/steps.h"

#include "agent/store/namespace/state.h"
#include "agent/store/rows/large_write.h"
#include "agent/store/rows/old_values.h"
#include "agent/store/run/attempt.h"
#include "agent/store/run/budget.h"
#include "agent/store/transaction/offload.h"
#include "agent/store/transaction/claims.h"
#include "agent/store/transaction/early.h"
#include "agent/store/transaction/generated.h"
#include "agent/store/transaction/guards.h"
#include "agent/store/transaction/inspect.h"
#include "agent/store/transaction/large.h"
#include "agent/store/transaction/partial.h"
#include "agent/store/transaction/nonlocking.h"
#include "agent/store/transaction/ranges.h"
#include "agent/store/transaction/regenerate.h"
#include "agent/store/transaction/reserve.h"
#include "agent/store/transaction/validate.h"
#include "agent/store/transaction/view.h"
#include "common/clock.h"
#include "common/invariant.h"

#include <stdlib.h>

/* A temporary status: steps_read() has left the request to steps_write(). */
#define FOR_WRITER 1
/* Smaller transactions are reapplied about as fast as a statement runs, and are not timed. */
#define LARGE_BYTES 4096
#define APPLIED_ROWS_PER_MS 200

static void reset(struct store_request *r)
{
	r->status = 0;
	r->wrote = r->settled = r->changed = r->too_slow = r->early = false;
	r->duplicate_of = r->resumed_us = 0;
	r->results_n = 0;
	r->statement = 0;
	r->offset = -1;
	buf_clear(&r->results);
}

int steps_lost(const struct namespace *ns, const struct store_request *r, struct err *e)
{
	if (!ns->broken)
		return 0;
	*e = r->err;
	return r->status;
}

void steps_watch(struct run *run)
{
	struct namespace *ns = run->ns;
	struct write_set *set = ns->capture.write_set = &ns->transactions.write_set;

	write_set_clear(set);
	set->step = run->step;
	set->alone = !ns->transactions.open_n && !ns->schema.held_n;
	reserve_begin(run);
}

int steps_admit(struct run *run, struct err *e)
{
	int code = claims_admit(run->ns, run->transaction, run->r, run->ns->capture.write_set, e);

	return code ? code : guards_admit(run, e);
}

void steps_fail(struct transaction *t, struct store_request *r)
{
	transact_end(t, false, NULL);
	if (r->status == ERR_CONFLICT)
		err_wrap(&r->err, "the transaction was rolled back, start it again");
}

int steps_abort(struct transaction *t, struct store_request *r, struct err *e)
{
	struct namespace *ns = t->ns;

	request_clear_results(r);
	/* Unless native, the error waits until a retry would see the conflicting commit. */
	r->settled = t->level == ISOLATION_NATIVE;
	ns->broken |= ns->in_transaction && sqlite3_get_autocommit(ns->connection.db);
	if (r->status != ERR_CONFLICT) {
		*e = r->err;
		return r->status;
	}
	if (ns->broken)
		return damage_explain_rollback(ns, e);
	int code = ns->transactions.live == t ? transact_park(ns, e) : 0;
	steps_fail(t, r);
	return code;
}

/* Where a step is executed. */
enum place { ON_WRITER, ON_SNAPSHOT, NOWHERE };

/* The first statement decides this; the writer's statement cache usually knows its kind. If it
 * cannot be prepared, the error is reported when the request runs, which must not end a snapshot.
 * Nor must a savepoint: until the first write it is only recorded, and the step is answered here.
 */
static enum place place_of(struct transaction *t, struct store_request *r)
{
	struct namespace *ns = t->ns;
	const struct sql_request *q = r->sql;
	struct statement_script script;
	struct statement *st = NULL;
	struct sql_statement first = sql_first_statement(q);
	struct err ignored;
	int32_t offset;
	enum place place = t->dated ? ON_SNAPSHOT : ON_WRITER;

	if (q->mode == SQL_WRITE || (q->flags & SQL_LOCK) || t->level != ISOLATION_NATIVE)
		return ON_WRITER;
	if (!first.text.p)
		return ON_WRITER;
	statement_script_init(&script, first.text);
	ns->connection.internal = false;
	if (!statement_next(&ns->connection, &script, &st, &offset, &ignored) && st) {
		place = st->kind == STATEMENT_READ ? ON_SNAPSHOT : ON_WRITER;
		if (st->kind >= STATEMENT_SAVEPOINT && st->kind <= STATEMENT_ROLLBACK_TO &&
		    q->statements_n == 1 && script.ended) {
			place = NOWHERE;
			r->status = transact_savepoint(t, st, &r->err);
		}
		statement_release(st);
	}
	ns->connection.internal = true;
	statement_script_done(&script);
	return place;
}

static void read_one(struct store_request *r, struct transaction *t)
{
	enum place place = t->wrote ? ON_WRITER : place_of(t, r);
	bool writes = false;
	struct err e;

	if (place == NOWHERE) {
		if (!r->status)
			sql_result_done(&r->results, 0, 0);
		r->results_n = !r->status;
		r->settled = true;
		t->answered |= !r->status;
		return;
	}
	if (place == ON_WRITER) {
		r->status = FOR_WRITER;
		return;
	}
	int code = view_read(t, r, &writes, &e);
	if (code) {
		r->err = e;
		r->status = code;
		r->awaits = code == ERR_BUSY ? AWAITS_FLUSH : AWAITS_NOTHING;
		r->settled = code == ERR_CONFLICT;
		if (r->settled)
			steps_fail(t, r);
	} else if (writes) {
		r->status = FOR_WRITER;
	} else if (r->status == ERR_TIMEOUT && t->view) {
		r->too_slow = true;
	} else {
		r->settled = true;
		t->answered |= r->status == 0;
	}
}

int steps_read(struct namespace *ns, struct store_request *const *requests, size_t n, struct err *e)
{
	int code = 0;

	for (size_t i = 0; i < n && !code; i++) {
		struct store_request *r = requests[i];
		struct transaction *t;
		if (!store_is_step(r->sql))
			continue;
		reset(r);
		r->status = transact_find(ns, r->sql, &t, &r->err);
		r->settled = r->status != 0;
		if (r->status) {
			code = steps_lost(ns, r, e);
			continue;
		}
		t->used_ms = clock_mono_ms();
		t->was_writable |= r->was_writable;
		presence_hold(&t->sender, r->sender);
		inspect_note(t, r);
		t->owner.waits_for.mode = 0;
		if ((r->status = validate_take_reads(t, r->sql, &r->err))) {
			code = steps_abort(t, r, e);
			continue;
		}
		if (r->sql->step != SQL_STEP_ROLLBACK && transact_is_away(t, r->offload)) {
			r->status = err_set(&r->err, ERR_REFUSED,
					    "its last statement is still running");
			continue;
		}
		if (offload_is_wanted(r) || offload_is_back(r)) {
			r->status = FOR_WRITER;
			continue;
		}
		if (r->sql->step == SQL_STEP_ROLLBACK) {
			if (ns->transactions.live == t)
				code = transact_park(ns, e);
			transact_end(t, false, NULL);
			sql_result_done(&r->results, 0, 0);
			r->results_n = 1;
			r->settled = true;
		} else if (r->sql->statements_n == 0) {
			r->settled = t->answered = true;
		} else {
			read_one(r, t);
			code = steps_lost(ns, r, e);
		}
	}
	return code;
}

/* Appends to the records of the transaction's last step. */
static void go_on(struct transaction *t, const struct store_request *r, uint64_t now_us)
{
	struct capture *k = &t->ns->capture;

	if (k->out != &t->records)
		capture_go_on(k, &t->records, 0, t->ns->store->o.entry_bytes_max);
	if (t->records.len == 0) {
		k->namespace = t->ns->id;
		capture_begin(k, now_us, 0, 0);
		t->items_at = t->records.len;
	}
	t->ns->sequences.watched.n = 0;
	k->request++;
	k->records = t->rows;
	k->items_at = t->items_at;
	k->len_max = large_records_max(t, r);
	k->large = t->parts;
	old_values_begin(k, &t->ns->store->o, r);
	capture_end_full_part(k);
}

int steps_admit_bytes(struct transaction *t, size_t bytes, struct err *e)
{
	const struct store *s = t->ns->store;

	if (s->transactions_bytes - t->counted_bytes + bytes + large_memory_bytes(t) <=
	    s->o.transactions.bytes_max)
		return 0;
	return err_set(e, ERR_LIMIT,
		       "open transactions hold %llu MiB of changes, the limit "
		       "(the setting transactions.changes_mb); commit earlier",
		       (unsigned long long)(s->o.transactions.bytes_max >> 20));
}

void steps_count_bytes(struct transaction *t)
{
	size_t bytes = t->records.len + large_memory_bytes(t);

	t->ns->store->transactions_bytes += bytes - t->counted_bytes;
	t->counted_bytes = bytes;
}

static int take_locks(struct transaction *t, const struct run *run, uint32_t old_guards_n,
		      struct err *e)
{
	struct transactions *x = &t->ns->transactions;
	/* Only a locking read shows the client the newest version of its rows. */
	bool shows = run->r->sql->flags & SQL_LOCK && !run->modifies && !run->r->status;
	struct lock_moment now = {(uint32_t)t->rows, shows ? t->reads_n : 0};
	int code = large_take_locks(t, run->r, &x->write_set, now, e);

	return code ? code : guards_lock(t, old_guards_n, e);
}

static int settle(struct transaction *t, struct run *run, struct suspects *ret_suspects,
		  struct err *e)
{
	struct namespace *ns = t->ns;
	struct transactions *x = &ns->transactions;

	if (x->write_set.virtual)
		return err_set(e, ERR_UNSUPPORTED,
			       "full-text and R-tree tables cannot be written in an interactive "
			       "transaction; send BEGIN … COMMIT as one request");
	int code = steps_admit(run, e);
	if (!code)
		code = validate_find_suspects(t, &x->write_set, ret_suspects, e);
	/* Schema changes may be part of the records only if these are applied to the state on which
	 * they were made. */
	if (!code && x->write_set.all && t->first != x->version)
		code = err_set(e, ERR_CONFLICT,
			       "cannot change the schema or counters after concurrent writes");
	if (!code)
		code = steps_admit_bytes(t, t->records.len, e);
	if (code)
		return code;
	t->related |= run_relates(run);
	statement_tables_merge(&t->counters, &ns->sequences.watched);
	partial_note(t, &x->write_set, ns->capture.records);
	if (!run->files)
		early_decide(t, &x->write_set, run->r);
	return 0;
}

/* Keeps locks for a failed statement: its error, such as a duplicate key, tells the client a fact
 * about the rows, which must stay true until the transaction ends. */
static void lock_refusal(struct transaction *t, struct run *run)
{
	struct store_request *r = run->r;
	struct write_set *set = &t->ns->transactions.write_set;
	struct err e;

	if (t->level != ISOLATION_SERIALIZABLE)
		write_set_fail(set);
	int code = claims_admit(t->ns, t, r, set, &e);
	if (!code)
		code = take_locks(t, run, t->guards_n, &e);
	if (code) {
		r->status = code;
		r->err = e;
	}
}

/* Keeps the results of a successful step. */
static int keep(struct transaction *t, struct run *run, struct err *e)
{
	struct namespace *ns = t->ns;
	int code = run->began ? namespace_run_watched(ns, SQL_RELEASE, e) : 0;

	if (!code && run->cut.len && run->cut.records < t->rows) {
		/* After a rollback to a savepoint: the other records are applied again when
		 * needed. */
		code = transact_park(ns, e);
		capture_cut(&ns->capture, run->cut);
		ns->capture.out = NULL;
	}
	if (run->cut.len) {
		locks_undo(&t->owner, run->cut.records);
		validate_undo(t, run->cut.records);
	}
	t->rows = ns->capture.records;
	t->changes += run->changes;
	if (run->changes)
		t->last_rowid = run->last_rowid;
	steps_count_bytes(t);
	return code;
}

static int undo(struct transaction *t, struct run *run, bool first, struct err *e)
{
	struct store_request *r = run->r;
	bool too_long = t->ns->connection.busy_too_long;

	if (r->status == ERR_SQL && (run->refused || t->level == ISOLATION_SERIALIZABLE))
		lock_refusal(t, run);
	r->settled = r->status == ERR_LOCKED;
	if (r->status != ERR_LOCKED && !run->needs_all)
		locks_undo(&t->owner, t->rows);
	int code = attempt_undo(run, slice_of(NULL, 0), e);
	if (!code && too_long) {
		offload_want(r, first);
	} else if (!code && first && r->status == ERR_LOCKED) {
		/* It has read nothing yet, so the lock holder's commit is no conflict. */
		code = transact_park(t->ns, e);
		t->dated = false;
	}
	return code;
}

/* An offloaded run begins with applying all of the transaction's records, so it pays only for a
 * step that takes longer than that. */
static uint32_t busy_ms_max(const struct transaction *t, const struct store_request *r)
{
	uint32_t ms = t->ns->store->o.busy_ms_max;

	if (!ms || r->offload || r->sql->flags & SQL_LOCK || t->parts)
		return 0;
	return ms + (uint32_t)(t->rows / APPLIED_ROWS_PER_MS);
}

/* With *fresh, runs the step with new AUTO_INCREMENT numbers. Otherwise it replays the given ones,
 * and sets *fresh if that fails. */
static int attempt(struct run *run, bool *fresh)
{
	generated_begin(run);
	connection_limit(run->c, *fresh ? busy_ms_max(run->transaction, run->r) : 0);
	if (*fresh) {
		attempt_run(run);
		return generated_end(run);
	}
	int code = regenerate_run(run, fresh);
	run->needs_all |= *fresh;
	return code;
}

static int write_one(struct transaction *t, struct store_request *r, bool first, uint64_t now_us,
		     bool *fresh, bool *ret_again, struct err *e)
{
	struct namespace *ns = t->ns;
	struct run run = attempt_of(ns, r);
	struct suspects suspects = {0};
	uint32_t guards_n = t->guards_n;

	INVARIANT(ns->transactions.live == t);
	run.transaction = t;
	run.step = true;
	go_on(t, r, now_us);
	steps_watch(&run);
	ns->connection.statement_ms_max = attempt_ms_max(&ns->store->o, r->sql);
	int code = attempt(&run, fresh);
	bool ran = !code, full = code == ERR_LIMIT && ns->capture.failed == code;
	ns->connection.statement_ms_max = ns->store->o.statement_ms_max;
	if (!code)
		code = r->status = budget_admit_step(&run, &r->err);
	if (!code)
		code = r->status = settle(t, &run, &suspects, &r->err);
	bool too_large = full || (ran && code == ERR_LIMIT);
	if (!code)
		code = r->status = take_locks(t, &run, guards_n, &r->err);
	if (!code) {
		r->changed = run.changes > 0;
		code = keep(t, &run, e);
	} else {
		guards_cut(t, guards_n);
		code = undo(t, &run, first, e);
	}
	run_done(&run);
	ns->capture.write_set = NULL;
	ns->capture.large = NULL;
	t->used_ms = clock_mono_ms();
	*ret_again = run.needs_all ||
		     (too_large && r->status == ERR_LIMIT &&
		      ((full && large_begin(t, r)) || old_values_give_up(&ns->capture, r)));
	if (large_write_status(t->parts, &r->err)) { /* its earlier records are lost too */
		r->status = r->err.code = ERR_CONFLICT;
		*ret_again = false;
	}
	if (!code && !r->status && (r->status = validate_suspects(t, &suspects, &r->err)) &&
	    r->status != ERR_CONFLICT)
		code = steps_abort(t, r, e);
	free(suspects.rows);
	return code;
}

int steps_resume(struct transaction *t, struct store_request *r, struct err *e)
{
	struct store *s = t->ns->store;

	if ((t->ns->transactions.live == t && !t->missing) || transact_bytes(t) < LARGE_BYTES)
		return transact_resume(t, e);
	uint64_t began_us = clock_mono_us();
	int code = transact_resume(t, e);
	r->resumed_us = code ? 0 : clock_mono_us() - began_us;
	pthread_mutex_lock(&s->lock);
	s->stats.rows_resumed += t->rows;
	pthread_mutex_unlock(&s->lock);
	return code;
}

static int run_on_writer(struct transaction *t, struct store_request *r, uint64_t now_us,
			 struct err *e)
{
	bool first = !t->dated, done = false, fresh = !r->sql->ids.n;

	if (offload_is_back(r))
		return offload_take_step(t, r, e);
	int code =
		r->sql->flags & SQL_NONLOCKING && !r->offload ? nonlocking_read(t, r, &done, e) : 0;
	if (code || done || (r->status = planned_check(r->sql, t->ns->defined, &r->err)))
		return code;
	for (bool all = !fresh || !partial_is_worthwhile(t), again = true; again && !code;
	     all = true) {
		r->status =
			all ? steps_resume(t, r, &r->err) : transact_resume_tables(t, 0, &r->err);
		if (r->status)
			return r->status == ERR_CONFLICT ? 0 : steps_abort(t, r, e);
		code = write_one(t, r, first, now_us, &fresh, &again, e);
	}
	return code;
}

int steps_write(struct namespace *ns, struct store_request *const *requests, size_t n,
		uint64_t now_us, struct err *e)
{
	int code = 0;

	for (size_t i = 0; i < n && !code; i++) {
		struct store_request *r = requests[i];
		struct transaction *t;
		if (!store_is_step(r->sql) || r->status != FOR_WRITER)
			continue;
		reset(r);
		/* The transaction may have ended in this very batch. */
		r->status = transact_find(ns, r->sql, &t, &r->err);
		if (r->status) {
			code = steps_lost(ns, r, e);
			continue;
		}
		code = run_on_writer(t, r, now_us, e);
		early_hold(t, r);
		if (!code && !r->status && ranges_cover(t, r, &r->err))
			r->status = r->err.code = ERR_CONFLICT;
		if (r->status == ERR_SQL && r->sql->ids.n) /* the failed step stored none of them */
			generated_as_given(r);
		t->answered |= r->status == 0;
		if (!code && r->status == ERR_DISK_FULL)
			budget_explain(ns, r);
		if (!code &&
		    (r->status == ERR_CONFLICT || r->status == ERR_IO || r->status == ERR_CORRUPT))
			code = steps_abort(t, r, e);
		claims_tried(ns->store, r);
	}
	return code;
}
