#include "agent/store/transaction/steps.h"

#include "agent/store/define/planned.h"
#include "agent/store/execute.h"
#include "agent/store/state.h"
#include "agent/store/transaction/aside.h"
#include "agent/store/transaction/held.h"
#include "agent/store/transaction/locking.h"
#include "agent/store/transaction/view.h"
#include "common/clock.h"
#include "common/mark.h"

#include <string.h>

/* The status of requests that are left for the writer in this batch, until they are answered. */
#define FOR_WRITER 1
/* A transaction with fewer changes is applied again about as fast as a statement runs. */
#define LARGE_BYTES 4096

static void reset(struct store_request *r)
{
	r->status = 0;
	r->wrote = r->settled = r->changed = r->needs_flush = r->lent = false;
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

void steps_watch(struct namespace *ns, uint64_t client)
{
	struct transactions *x = &ns->transactions;

	ns->capture.write_set =
		x->open_n || held_by_others(&ns->schema, client) ? &x->write_set : NULL;
	if (ns->capture.write_set)
		write_set_clear(&x->write_set);
}

static bool closes_ring(const struct transaction *t, const struct transaction *owner)
{
	while (owner && owner != t)
		owner = owner->waits_for;
	return owner == t;
}

/* Another transaction holds what it would change or lock. */
int steps_refuse_locked(struct transaction *t, struct lock_owner *owner, const char *what,
			struct err *e)
{
	if (t && closes_ring(t, (struct transaction *)owner)) {
		MARK(transactions_wait_for_each_other);
		return err_set(e, ERR_CONFLICT, "deadlock with other transactions");
	}
	if (t)
		t->waits_for = (struct transaction *)owner;
	return err_set(e, ERR_LOCKED, "an open transaction holds %s", what);
}

int steps_lock_rows(struct transaction *t, const struct write_set *rows, struct err *e)
{
	struct locks *l = &t->ns->transactions.locks;
	struct lock_owner *owner = NULL;

	if (rows->all)
		return err_set(e, ERR_LIMIT, "too many rows to lock at once");
	if (locks_check(l, rows, &t->owner, UINT64_MAX, &owner))
		return steps_refuse_locked(t, owner, "a row that this would lock", e);
	return locks_take(l, rows, &t->owner, e);
}

int steps_lock_table(struct transaction *t, uint64_t table, struct err *e)
{
	struct lock_owner *owner = NULL;
	int code = locks_take_table(&t->ns->transactions.locks, table, &t->owner, &owner, e);

	return code == ERR_LOCKED
		       ? steps_refuse_locked(t, owner, "rows of a table that this would lock", e)
		       : code;
}

int steps_conflict(struct err *e)
{
	return err_set(e, ERR_CONFLICT,
		       "another writer has changed the same row since this transaction began");
}

int steps_admit(struct namespace *ns, struct transaction *t, struct err *e)
{
	struct transactions *x = &ns->transactions;
	struct lock_owner *owner = NULL;

	if (x->write_set.failed) {
		*e = x->write_set.err;
		return x->write_set.failed;
	}
	int code = locks_check(&x->locks, &x->write_set, t ? &t->owner : NULL, t ? t->since : 0,
			       &owner);
	if (!code)
		return held_check(&ns->schema, &x->write_set, t ? t->client : ns->capture.client,
				  e);
	if (code == ERR_CONFLICT)
		return steps_conflict(e);
	return steps_refuse_locked(
		t, owner,
		x->locks.everything || x->write_set.all
			? "the namespace, or something in it that this would change"
			: "a row that this would change",
		e);
}

void steps_fail(struct transaction *t, struct store_request *r)
{
	transact_end(t, 0, NULL);
	if (r->status == ERR_CONFLICT)
		err_wrap(&r->err, "the transaction was rolled back, start it again");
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
	struct sql_cursor cursor;
	struct sql_statement first;
	struct err ignored;
	int32_t offset;
	enum place place = t->dated ? ON_SNAPSHOT : ON_WRITER;

	if (q->mode == SQL_WRITE || (q->flags & SQL_LOCK))
		return ON_WRITER;
	sql_cursor_init(&cursor, q);
	if (sql_cursor_next(&cursor, &first) != 1)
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
		r->needs_flush = code == ERR_BUSY;
		r->settled = code == ERR_CONFLICT;
		if (r->settled)
			steps_fail(t, r);
	} else if (writes) {
		r->status = FOR_WRITER;
	} else if (r->status == ERR_TIMEOUT && t->loan) {
		r->lent = true;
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
		t->waits_for = NULL;
		if (r->sql->step != SQL_STEP_ROLLBACK && transact_is_away(t, r->aside)) {
			r->status = err_set(&r->err, ERR_REFUSED,
					    "its last statement is still running");
			continue;
		}
		if (aside_is_wanted(r) || aside_is_back(r)) {
			r->status = FOR_WRITER;
			continue;
		}
		if (r->sql->step == SQL_STEP_ROLLBACK) {
			if (ns->transactions.live == t)
				code = transact_park(ns, e);
			transact_end(t, 0, NULL);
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
static void go_on(struct transaction *t, uint64_t now_us)
{
	struct capture *k = &t->ns->capture;

	if (k->out != &t->records)
		capture_go_on(k, &t->records, 0, t->ns->store->o.entry_bytes_max);
	if (t->records.len == 0) {
		k->namespace = t->ns->id;
		capture_begin(k, now_us, 0, 0);
		t->items_at = t->records.len;
	}
	k->request++;
	k->records = t->rows;
	steps_watch(t->ns, t->client);
	t->ns->transactions.write_set.age = t->ns->transactions.age + 1;
}

int steps_admit_bytes(struct transaction *t, size_t bytes, struct err *e)
{
	const struct store *s = t->ns->store;

	if (s->transactions_bytes - t->counted_bytes + bytes <= s->o.transactions.bytes_max)
		return 0;
	return err_set(e, ERR_LIMIT,
		       "open transactions hold %llu MiB of changes, the limit "
		       "(the setting transactions.changes_mb); commit earlier",
		       (unsigned long long)(s->o.transactions.bytes_max >> 20));
}

void steps_count_bytes(struct transaction *t)
{
	t->ns->store->transactions_bytes += t->records.len - t->counted_bytes;
	t->counted_bytes = t->records.len;
}

static int settle(struct transaction *t, struct run *run, struct err *e)
{
	struct namespace *ns = t->ns;
	struct transactions *x = &ns->transactions;
	int code = execute_check(run, e);

	if (!code)
		code = capture_check(&ns->capture, e);
	if (!code && x->write_set.virtual)
		code = err_set(e, ERR_UNSUPPORTED,
			       "full-text and R-tree tables cannot be written in an interactive "
			       "transaction; send BEGIN … COMMIT as one request");
	if (!code)
		code = steps_admit(ns, t, e);
	/* Schema changes may be part of the records only if these are applied to the state on which
	 * they were made. */
	if (!code && x->write_set.all && t->first != x->version)
		code = err_set(e, ERR_CONFLICT, "cannot change the schema after concurrent writes");
	if (!code)
		code = steps_admit_bytes(t, t->records.len, e);
	if (!t->related)
		t->related = write_set_relates(&x->write_set,
					       ns->schema.deferrable || run->deferred ||
						       run->r->sql->flags & SQL_NO_FOREIGN_KEYS);
	return code ? code : locks_take(&x->locks, &x->write_set, &t->owner, e);
}

/* Keeps the results of a successful step. */
static int keep(struct transaction *t, struct run *run, struct err *e)
{
	struct namespace *ns = t->ns;
	int code = run->began ? namespace_run_watched(ns, SQL_RELEASE, e) : 0;

	if (!code && run->cut) {
		/* After a rollback to a savepoint: the other records are applied again when
		 * needed. */
		code = transact_park(ns, e);
		buf_cut(&t->records, run->cut);
		ns->capture.records = run->cut_rows;
		ns->capture.out = NULL;
	}
	t->rows = ns->capture.records;
	t->changes += run->changes;
	if (run->changes)
		t->last_rowid = run->last_rowid;
	steps_count_bytes(t);
	return code;
}

static int write_one(struct transaction *t, struct store_request *r, bool first, uint64_t now_us,
		     struct err *e)
{
	struct namespace *ns = t->ns;
	struct run run = {.c = &ns->connection, .ns = ns, .r = r, .step = true};

	run.rows_max = sql_rows_max(r->sql, ns->store->o.rows_max);
	go_on(t, now_us);
	run.start = capture_mark(&ns->capture);
	sqlite3_set_last_insert_rowid(ns->connection.db, 0);
	ns->connection.statement_ms_max = ns->store->o.statement_ms_max;
	connection_limit(&ns->connection,
			 r->aside || (r->sql->flags & SQL_LOCK) ? 0 : ns->store->o.busy_ms_max);
	locking_watch(r->sql->flags & SQL_LOCK ? t : NULL);
	ns->connection.internal = false;
	int code = run_request(&run);
	ns->connection.internal = true;
	if (!code && (r->sql->flags & SQL_LOCK))
		code = r->status = locking_take(t, r->sql, &r->err);
	locking_watch(NULL);
	if (!code)
		code = r->status = settle(t, &run, &r->err);
	if (!code) {
		r->settled = !run.rows;
		r->changed = run.changes > 0;
		t->answered = true;
		code = keep(t, &run, e);
	} else {
		r->results_n = 0;
		buf_clear(&r->results);
		r->settled = r->status == ERR_LOCKED || r->status == ERR_CONFLICT;
		bool too_long = ns->connection.busy_too_long;
		code = execute_undo(ns, &run, slice_of(NULL, 0), e);
		if (!code && too_long)
			aside_want(r, first);
	}
	run_done(&run);
	ns->capture.write_set = NULL;
	return code;
}

static int resume(struct transaction *t, struct store_request *r)
{
	struct store *s = t->ns->store;

	if (t->ns->transactions.live == t || t->records.len < LARGE_BYTES)
		return transact_resume(t, &r->err);
	uint64_t began_us = clock_mono_us();
	int code = transact_resume(t, &r->err);
	r->resumed_us = code ? 0 : clock_mono_us() - began_us;
	pthread_mutex_lock(&s->lock);
	s->stats.rows_resumed += t->rows;
	pthread_mutex_unlock(&s->lock);
	return code;
}

static bool may_keep_view(const struct transaction *t, const struct sql_request *q)
{
	return (q->flags & (SQL_REPEATABLE | SQL_LOCK)) == SQL_REPEATABLE && !t->wrote &&
	       (t->view || t->ns->transactions.put_off == t);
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
		if (aside_is_back(r)) {
			aside_take_step(t, r);
			continue;
		}
		r->status = planned_check(r->sql, ns->defined, &r->err);
		if (r->status)
			continue;
		bool first = !t->wrote && !t->dated;
		t->keeps_view = may_keep_view(t, r->sql);
		code = resume(t, r);
		if (code && code != ERR_CONFLICT) {
			t->keeps_view = false;
			*e = r->err;
			return code;
		}
		r->status = code;
		code = code ? 0 : write_one(t, r, first, now_us, e);
		if (t->keeps_view) {
			bool wrote = code || r->aside || t->records.len > t->items_at;
			int lost = transact_settle_view(t, wrote, e);
			code = code ? code : lost;
		}
		if (r->sql->flags & SQL_WAITS && r->sql->wait_ms == 0)
			t->waits_for = NULL;
		if (!code && r->status == ERR_DISK_FULL)
			r->status = r->err.code = ERR_SQL;
		if (!code && (r->status == ERR_IO || r->status == ERR_CORRUPT)) {
			*e = r->err;
			code = r->status;
		}
		if (!code && r->status == ERR_CONFLICT) {
			if (ns->transactions.live == t)
				code = transact_park(ns, e);
			steps_fail(t, r);
		}
	}
	return code;
}
