#include "agent/store/transaction/offload.h"

#include "agent/store/namespace/state.h"
#include "agent/store/run/attempt.h"
#include "agent/store/run/numbering.h"
#include "agent/store/transaction/offload_state.h"
#include "agent/store/transaction/claims.h"
#include "agent/store/transaction/guards.h"
#include "agent/store/transaction/inspect.h"
#include "agent/store/transaction/large.h"
#include "agent/store/transaction/partial.h"
#include "agent/store/transaction/steps.h"
#include "agent/store/transaction/validate.h"
#include "common/mark.h"

#include <stdlib.h>
#include <string.h>

#define TRIES_MAX 2

static void forget_run(struct offload *a)
{
	pinned_free(a->pinned);
	a->pinned = NULL;
	buf_done(&a->records);
	buf_done(&a->results);
	numbering_done(&a->skipped);
	numbering_done(&a->numbered);
	guards_cut(&a->guards, 0);
	a->unfit = a->refused = a->too_large = false;
}

static void let_go(struct offload *a)
{
	if (atomic_fetch_sub(&a->owners, 1) > 1)
		return;
	forget_run(a);
	write_set_done(&a->write_set);
	free(a->vfs);
	free(a);
}

void store_offload_leave(struct store_request *r)
{
	if (!r->offload)
		return;
	atomic_store(&r->offload->left, true);
	let_go(r->offload);
	r->offload = NULL;
}

void offload_end(struct offload *a)
{
	atomic_store(&a->over, true);
	let_go(a);
}

bool offload_was_left(const struct offload *a)
{
	return atomic_load(&a->left);
}

bool offload_is_wanted(const struct store_request *r)
{
	return r->offload && r->offload->state == OFFLOAD_WANTED;
}

bool offload_is_back(const struct store_request *r)
{
	return r->offload && r->offload->state == OFFLOAD_BACK;
}

/* Puts the request at the front of the queue again, to run after a flush. */
static void try_later(struct store_request *r)
{
	request_defer(r, AWAITS_FLUSH, "slow statement; deferred to the next batch");
	r->results_n = 0;
}

void offload_want(struct store_request *r, bool first)
{
	r->offload = calloc(1, sizeof *r->offload);
	if (!r->offload) {
		r->status = err_set(&r->err, ERR_NOMEM, "no memory for a slow statement");
		return;
	}
	MARK(write_is_offloaded);
	atomic_init(&r->offload->owners, 1);
	r->offload->first = first;
	r->offload->client = r->sql->client;
	r->offload->sequence = r->sql->sequence;
	try_later(r);
}

static void refuse(struct store_request *r)
{
	MARK(write_refused_offload);
	forget_run(r->offload);
	r->offload->state = OFFLOAD_REFUSED;
	try_later(r);
}

bool offload_is_doing(const struct namespace *ns, struct store_request *r)
{
	const struct sql_request *q = r->sql;
	const struct transaction *t = ns->transactions.offload_n ? ns->store->transactions : NULL;

	while (t && !(t->offload && t->ns == ns && t->offload != r->offload &&
		      t->offload->client == q->client && t->offload->sequence == q->sequence))
		t = t->next;
	if (!t || !q->client || !q->sequence)
		return false;
	r->status = err_set(&r->err, ERR_LOCKED, "the same request is already running");
	return true;
}

/* Before retrying a run that a concurrent write invalidated: locks the tables that the request
 * reads or writes, so that it cannot happen again. */
static int lock_tables(struct transaction *t, struct store_request *r, struct err *e)
{
	const struct write_set *used = &r->offload->write_set;
	struct write_set tables = {0};

	for (size_t i = 0; i < used->n; i++)
		write_set_table(&tables,
				write_set_writes(&used->items[i]) ? WRITE_SET_LOCKS_TABLE
								  : WRITE_SET_SHARES_TABLE,
				used->items[i].table);
	/* Outside of transactions, `t` ends if a lock is unavailable, so it cannot wait for one. */
	int code = claims_admit(t->ns, r->offload->step ? t : NULL, r, &tables, e);
	if (!code)
		code = locks_take(&t->ns->transactions.locks, &tables, &t->owner,
				  (struct lock_moment){0}, e);
	write_set_done(&tables);
	return code;
}

static int pin(struct offload *a, struct namespace *ns, const struct sql_request *q, struct err *e)
{
	struct store *s = ns->store;
	char path[STORE_PATH_MAX];

	a->o = s->o;
	a->o.statement_ms_max = attempt_ms_max(&s->o, q);
	a->ns = ns->id;
	a->since = ns->transactions.history.newest;
	if (!a->vfs && s->vfs && !(a->vfs = strdup(s->vfs)))
		return err_set(e, ERR_NOMEM, "no memory for a name");
	namespace_path(s->dir, ns->id, path, sizeof path);
	int code = pinned_open(&a->pinned, path, s->vfs, e);
	return code	   ? code
	       : a->pinned ? 0
			   : err_set(e, ERR_NOT_FOUND, "the namespace has no data yet");
}

/* Copies the run's input: the transaction's records so far, and the skipped numbers. */
static int take_along(struct offload *a, const struct transaction *t, struct err *e)
{
	buf_init(&a->records, a->o.entry_bytes_max + TRANSACT_SPARE_BYTES);
	if (t->records.len)
		buf_append(&a->records, t->records.data, t->records.len);
	a->grows = t->first != t->ns->transactions.version;
	a->items_at = t->items_at;
	a->rows = t->rows;
	write_set_clear(&a->write_set);
	numbering_add(&a->skipped, &t->ns->numbering, NULL);
	return buf_ok(&a->records) ? 0 : err_set(e, ERR_NOMEM, "no memory for its records");
}

/* Finds the step's transaction; a request outside of transactions gets a new one. */
static int find_or_make(struct namespace *ns, struct store_request *r, struct transaction **ret)
{
	struct offload *a = r->offload;
	int code;

	a->step = store_is_step(r->sql);
	if (!a->step) {
		code = transact_begin_offload(ns, a, ret, &r->err);
	} else {
		code = transact_find(ns, r->sql, ret, &r->err);
		if (code) {
			r->status = code;
			r->settled = true;
			return code;
		}
		if (a->first)
			transact_wrote_nothing(*ret);
		transact_offload(*ret, a);
	}
	if (code) {
		refuse(r);
		return code;
	}
	inspect_note(*ret, r);
	atomic_fetch_add(&a->owners, 1);
	atomic_store(&a->over, false);
	return 0;
}

/* Separates the write from its transaction. */
static void detach(struct transaction *t)
{
	bool first = t->offload->first;

	if (t->client == 0) {
		transact_end(t, false, NULL);
		return;
	}
	transact_is_back(t);
	if (first)
		transact_wrote_nothing(t);
}

/* Requires that the namespace is flushed and nobody writes. */
static void begin(struct namespace *ns, struct store_request *r)
{
	struct offload *a = r->offload;
	struct transaction *t;
	struct err e;

	if (find_or_make(ns, r, &t))
		return;
	/* If the plan is outdated by now, the request returns to the writer, which reports that. */
	int code = t->parts ? ERR_LIMIT : planned_check(r->sql, ns->defined, &e);
	if (!code && a->tries)
		code = lock_tables(t, r, &e);
	if (!code)
		code = pin(a, ns, r->sql, &e);
	if (!code)
		code = take_along(a, t, &e);
	r->too_slow = code == 0;
	if (!code)
		return;
	detach(t);
	if (code == ERR_LOCKED) {
		r->status = code;
		r->err = e;
	} else {
		refuse(r);
	}
}

int offload_begin(struct namespace *ns, struct store_request *const *requests, size_t n,
		  struct err *e)
{
	int code = 0;

	for (size_t i = 0; i < n && !code; i++) {
		struct store_request *r = requests[i];
		/* A step may already have been told that its transaction has ended. */
		if (!offload_is_wanted(r) || (store_is_step(r->sql) && r->status < 0))
			continue;
		r->wrote = r->settled = r->changed = r->too_slow = false;
		r->duplicate_of = 0;
		r->status = 0;
		if (offload_is_doing(ns, r))
			continue;
		if (ns->speculative) {
			try_later(r);
			continue;
		}
		code = namespace_flush(ns, e);
		if (!code)
			begin(ns, r);
	}
	return code;
}

/* Discards a run that a concurrent write invalidated. After TRIES_MAX, the writer runs it. */
static void try_again(struct store_request *r)
{
	struct offload *a = r->offload;

	MARK(write_offload_met_others);
	forget_run(a);
	a->state = ++a->tries < TRIES_MAX ? OFFLOAD_WANTED : OFFLOAD_REFUSED;
	try_later(r);
}

/* Checks whether its changes can be applied to the current state. */
static bool is_current(struct transaction *t, const struct offload *a)
{
	bool current = !history_affects(&t->ns->transactions.history, &a->write_set, a->since);
	struct err e; /* a failure of the connection leaves the namespace broken */

	for (uint32_t i = 0; i < a->guards.guards_n && current; i++) {
		struct guard *g = &a->guards.guards[i];
		g->stamp = a->since;
		if (guards_is_due(t, g))
			current = (a->step ? transact_resume(t, &e) : transact_park(t->ns, &e)) ==
					  0 &&
				  guards_check(t, g, &e) == 0;
	}
	t->ns->broken |= t->ns->in_transaction && sqlite3_get_autocommit(t->ns->connection.db);
	return transact_park(t->ns, &e) == 0 && current;
}

static struct transaction *find(struct namespace *ns, const struct offload *a)
{
	struct transaction *t = ns->store->transactions;

	while (t && t->offload != a)
		t = t->next;
	return t;
}

static void give_results(struct store_request *r)
{
	struct offload *a = r->offload;

	r->status = a->status;
	r->err = a->err;
	r->statement = a->statement;
	r->offset = a->offset;
	r->took_us = a->took_us;
	r->results_n = a->results_n;
	buf_clear(&r->results);
	buf_append(&r->results, a->results.data, a->results.len);
}

/* Whether the run must be checked against concurrent writes. In a transaction, an update that left
 * a row unchanged counts too, since the transaction may have read another value before. */
static bool has_written(const struct transaction *t, const struct offload *a)
{
	return a->rows > (a->step ? t->rows : 0) ||
	       (a->step && !write_set_only_reads(&a->write_set));
}

static void lock_refusal(struct transaction *t, struct store_request *r)
{
	struct offload *a = r->offload;

	write_set_fail(&a->write_set);
	guards_cut(&a->guards, 0);
	if (!is_current(t, a)) {
		detach(t);
		try_again(r);
		return;
	}
	int code = claims_admit(t->ns, t, r, &a->write_set, &r->err);
	if (!code) {
		code = locks_take(&t->ns->transactions.locks, &a->write_set, &t->owner,
				  (struct lock_moment){.records = (uint32_t)t->rows}, &r->err);
		locks_undo(&t->owner, t->rows);
		detach(t);
	}
	if (code)
		r->status = code;
}

/* false: the request is answered already, or needs another try. */
static bool takes_effect(struct transaction *t, struct store_request *r)
{
	struct offload *a = r->offload;
	bool changed = has_written(t, a);

	if (a->step && (a->too_large || a->records.len > large_records_max(t, r)))
		a->unfit |= large_begin(t, r);
	else if (a->too_large && attempt_may_be_large(t->ns, r))
		r->large = a->unfit = true;
	if (a->unfit) {
		detach(t);
		refuse(r);
		return false;
	}
	give_results(r);
	if (a->refused) {
		lock_refusal(t, r);
		return false;
	}
	if (r->status || !changed) {
		detach(t);
		return false;
	}
	if (is_current(t, a)) {
		r->status = claims_admit(t->ns, t, r, &a->write_set, &r->err);
		/* Outside of transactions, a deadlock only costs another try. */
		if (a->step || r->status != ERR_CONFLICT)
			return r->status == 0;
	}
	detach(t);
	try_again(r);
	return false;
}

static void take_records(struct transaction *t, struct offload *a)
{
	/* The new records have reassigned the table numbers that the writer remembers. */
	if (t->ns->capture.out == &t->records)
		t->ns->capture.out = NULL;
	buf_done(&t->records);
	t->records = a->records;
	t->items_at = a->items_at;
	t->rows = a->rows;
	t->related = true;
	t->counters = STATEMENT_TABLES_ALL;
	buf_init(&a->records, 0);
}

void offload_take(struct namespace *ns, struct store_request *r, struct transaction **ret)
{
	struct transaction *t = find(ns, r->offload);

	*ret = NULL;
	if (!t) {
		try_again(r);
	} else if (takes_effect(t, r)) {
		if (t->records.len == 0) /* otherwise an earlier attempt to commit took them */
			take_records(t, r->offload);
		*ret = t;
	}
}

void offload_settle(struct namespace *ns, struct store_request *r)
{
	struct transactions *x = &ns->transactions;

	if (r->status == ERR_CONFLICT)
		try_again(r);
	else if (!r->status)
		history_add(&x->history, &r->offload->write_set);
}

int offload_take_step(struct transaction *t, struct store_request *r, struct err *e)
{
	struct offload *a = r->offload;
	struct suspects suspects = {0};
	int code = 0;

	if (t->offload != a) {
		try_again(r);
		return 0;
	}
	r->settled = true; /* it ran on a committed state */
	if (!takes_effect(t, r))
		return 0;
	r->status = steps_admit_bytes(t, a->records.len, &r->err);
	partial_note(t, &a->write_set, a->rows);
	if (!r->status)
		r->status = validate_find_suspects(t, &a->write_set, &suspects, &r->err);
	if (!r->status)
		r->status = large_take_locks(t, r, &a->write_set,
					     (struct lock_moment){.records = (uint32_t)t->rows},
					     &r->err);
	if (!r->status) {
		take_records(t, a);
		numbering_add(&t->ns->numbering, &a->numbered, NULL);
		t->changes += a->changes;
		if (a->changes)
			t->last_rowid = a->last_rowid;
		steps_count_bytes(t);
		r->changed = a->changes > 0;
		r->status = validate_suspects(t, &suspects, &r->err);
		if (r->status && r->status != ERR_CONFLICT)
			code = steps_abort(t, r, e);
	} else {
		locks_undo(&t->owner, t->rows);
		request_clear_results(r);
	}
	free(suspects.rows);
	transact_is_back(t);
	return code;
}
