#include "agent/store/transaction/transact.h"

#include "agent/store/namespace/state.h"
#include "agent/store/rows/large_write.h"
#include "agent/store/snapshot/snapshot.h"
#include "agent/store/transaction/offload.h"
#include "agent/store/transaction/frozen.h"
#include "agent/store/transaction/guards.h"
#include "agent/store/transaction/view.h"
#include "common/clock.h"
#include "common/invariant.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#define CHECKPOINT_MS 2 /* interval of checks whether a checkpoint still delays snapshots */
#define LEFT_MS \
	50 /* interval of checks whether an offloaded write was abandoned, or a sender is gone */
#define OVER_MS 60000 /* how long an ended transaction is kept, so that its client can be told */

static void unlink_one(struct store *s, struct transaction *t)
{
	struct transaction **at = &s->transactions;

	INVARIANT(!t->ns);
	while (*at != t)
		at = &(*at)->next;
	*at = t->next;
	s->transactions_n--;
	free(t);
}

static int set_savepoint(struct transaction *t, const char *name, struct err *e)
{
	return savepoints_add(&t->savepoints, name,
			      (struct capture_mark){.len = t->records.len,
						    .records = t->rows,
						    .part = large_write_count(t->parts)},
			      e);
}

/* Sets history.oldest to the oldest stamp that an open transaction may still compare against. */
static void set_oldest(struct store *s, struct namespace *ns)
{
	uint64_t oldest = UINT64_MAX;

	for (const struct transaction *t = s->transactions; t; t = t->next)
		if (t->ns == ns && t->since < oldest)
			oldest = t->since;
	ns->transactions.history.oldest = oldest;
}

uint64_t transact_bytes(const struct transaction *t)
{
	return large_write_bytes(t->parts) + t->records.len - t->items_at;
}

void transact_date(struct transaction *t, uint64_t snapshot)
{
	struct row_history *h = &t->ns->transactions.history;

	t->since = snapshot;
	t->dated = true;
	if (snapshot < h->oldest)
		h->oldest = snapshot;
}

/* Call when the transaction has written, or is about to: from now on it reads the newest state. */
static void begin_to_write(struct transaction *t)
{
	struct transactions *x = &t->ns->transactions;

	if (!t->wrote)
		atomic_fetch_add(&t->ns->store->transactions_parked, 1);
	if (transact_bytes(t) == 0)
		t->first = x->version;
	if (!t->dated)
		t->since = x->history.newest;
	t->wrote = t->dated = true;
	view_end(t);
}

void transact_offload(struct transaction *t, struct offload *a)
{
	begin_to_write(t);
	state_pin(t->ns);
	t->ns->transactions.offload_n++;
	t->offload = a;
}

void transact_is_back(struct transaction *t)
{
	if (!t->offload)
		return;
	state_unpin(t->ns);
	t->ns->transactions.offload_n--;
	offload_end(t->offload);
	t->offload = NULL;
}

void transact_wrote_nothing(struct transaction *t)
{
	if (t->wrote)
		atomic_fetch_sub(&t->ns->store->transactions_parked, 1);
	t->wrote = t->dated = false;
}

bool transact_is_away(struct transaction *t, const struct offload *a)
{
	if (t->offload && offload_was_left(t->offload))
		transact_is_back(t);
	return t->offload && t->offload != a;
}

void transact_end(struct transaction *t, bool committed, const char *why)
{
	struct namespace *ns = t->ns;
	struct transactions *x = &ns->transactions;
	struct store *s = ns->store;

	INVARIANT(x->open_n > 0);
	INVARIANT(!committed || (t->wrote && !why));
	if (x->live == t)
		x->live = NULL;
	else if (t->wrote)
		atomic_fetch_sub(&s->transactions_parked, 1);
	atomic_fetch_sub(&s->transactions_open, 1);
	view_end(t);
	transact_is_back(t);
	if (ns->capture.out == &t->records)
		ns->capture.out = NULL;
	s->transactions_bytes -= t->counted_bytes;
	s->transactions_ended++;
	savepoints_keep(&t->savepoints, 0);
	buf_done(&t->records);
	large_write_free(t->parts);
	t->parts = NULL;
	guards_cut(t, 0);
	buf_done(&t->read_log);
	free(t->reads);
	presence_hold(&t->sender, NULL);
	waits_disown(&x->locks, &t->owner);
	locks_release(&x->locks, &t->owner, committed ? &x->history : NULL);
	if (committed)
		history_continue(&x->history, t->series);
	t->ns = NULL;
	x->age += --x->open_n == 0;
	set_oldest(s, ns);
	if (why) {
		snprintf(t->why, sizeof t->why, "%s", why);
		t->used_ms = clock_mono_ms();
	} else {
		unlink_one(s, t);
	}
}

void transact_end_all(struct namespace *ns, const char *why)
{
	for (struct transaction *t = ns->store->transactions; t && ns->transactions.open_n;
	     t = t->next)
		if (t->ns == ns)
			transact_end(t, false, why);
}

void transact_forget(struct store *s)
{
	while (s->transactions)
		unlink_one(s, s->transactions);
}

/* Makes room among ended transactions: the oldest one's client will not learn why it ended. */
static void forget_one(struct store *s)
{
	struct transaction *last = NULL;

	for (struct transaction *t = s->transactions; t; t = t->next)
		if (!t->ns && (!last || t->used_ms <= last->used_ms))
			last = t;
	if (last)
		unlink_one(s, last);
}

static int begin(struct namespace *ns, uint64_t client, uint64_t number, struct transaction **ret,
		 struct err *e)
{
	struct store *s = ns->store;
	uint32_t max = s->o.transactions.open_max;
	struct transaction *t;

	if (atomic_load(&s->transactions_open) >= max)
		return err_set(e, ERR_LIMIT,
			       "%u transactions are open on this node, the limit "
			       "(the setting transactions.open)",
			       max);
	if (s->transactions_n >= 2 * max)
		forget_one(s);
	t = calloc(1, sizeof *t);
	if (!t)
		return err_set(e, ERR_NOMEM, "no memory for a transaction");
	t->client = client;
	t->number = number;
	t->ns = ns;
	t->begun = ns->transactions.version;
	t->since = ns->transactions.history.newest;
	buf_init(&t->read_log, 2 * ISOLATION_READS_BYTES_MAX);
	t->begun_ms = t->used_ms = clock_mono_ms();
	buf_init(&t->records, s->o.entry_bytes_max + TRANSACT_SPARE_BYTES);
	t->next = s->transactions;
	s->transactions = t;
	s->transactions_n++;
	atomic_fetch_add(&s->transactions_open, 1);
	ns->transactions.open_n++;
	set_oldest(s, ns);
	*ret = t;
	return 0;
}

int transact_begin_offload(struct namespace *ns, struct offload *a, struct transaction **ret,
			   struct err *e)
{
	struct transaction *t;
	int code = begin(ns, 0, 0, &t, e); /* no client has the id 0 */

	if (code)
		return code;
	transact_offload(t, a);
	*ret = t;
	return 0;
}

int transact_find(struct namespace *ns, const struct sql_request *q, struct transaction **ret,
		  struct err *e)
{
	struct store *s = ns->store;
	struct transaction *t = s->transactions;

	while (t && t->client != q->client)
		t = t->next;
	/* A client has only one transaction at a time, so a new number means that it has abandoned
	 * the older one. If it begins the same one again, it never got the first answer, for
	 * example because this node could not confirm that it was leader. */
	bool begins = q->step == SQL_STEP_FIRST;
	if (t && (t->number < q->transaction
			  ? begins || q->step == SQL_STEP_ROLLBACK
			  : begins && t->number == q->transaction && t->ns && t->answered)) {
		if (t->ns) {
			int code = t->ns->transactions.live == t ? transact_park(t->ns, e) : 0;
			if (code) {
				ns->broken = true;
				return code;
			}
			transact_end(t, false, NULL);
		} else {
			unlink_one(s, t);
		}
		t = NULL;
	}
	if (!t && begins) {
		const struct dedup_entry *last = dedup_find(&ns->dedup, q->client);
		if (last && sql_is_fenced(last->sequence))
			return err_set(e, ERR_CONFLICT, "the session has moved to another node");
		int code = begin(ns, q->client, q->transaction, ret, e);
		if (!code && ((*ret)->level = isolation_of(q)) != ISOLATION_NATIVE)
			set_savepoint(*ret, ISOLATION_START_SAVEPOINT,
				      e); /* else ROLLBACK TO fails */
		return code;
	}
	if (!t || t->number != q->transaction)
		return err_set(e, ERR_CONFLICT,
			       "this transaction is not open on this node and had no effect; start "
			       "it again");
	if (!t->ns) {
		int code = err_set(e, ERR_CONFLICT,
				   "the transaction was rolled back: %s; start it again", t->why);
		unlink_one(s, t);
		return code;
	}
	if (t->ns != ns)
		return err_set(e, ERR_INVALID, "the transaction was started in another namespace");
	*ret = t;
	return 0;
}

int transact_park(struct namespace *ns, struct err *e)
{
	struct transaction *t = ns->transactions.live;

	if (!t)
		return 0;
	namespace_lose_live(ns);
	ns->capture.mode = CAPTURE_OFF;
	sequences_forget(&ns->sequences);
	int code = namespace_undo(ns, SQL_TRANSACTION_ROLLBACK_TO, SQL_TRANSACTION_RELEASE,
				  ns->transactions.locks.everything == &t->owner, e);
	if (code)
		ns->broken = true;
	return code;
}

static int apply_all_parts(struct transaction *t, struct err *e)
{
	struct applier *a = &t->ns->applier;
	struct applied done = {0};
	unsigned schema_changed = 0;
	int code = 0;

	for (uint32_t i = 0; i < large_write_count(t->parts) && !code; i++) {
		struct slice part = large_write_read(t->parts, i);
		if (large_write_status(t->parts, e))
			code = e->code = ERR_CONFLICT;
		else
			code = namespace_apply(t->ns, part, t->related, &done, e);
		schema_changed |= a->schema_changed;
		a->before = done.rows;
	}
	if (!code)
		code = namespace_apply_open(t->ns, &t->records, 0, t->related, e);
	a->schema_changed |= schema_changed;
	a->before = 0;
	return code;
}

int transact_apply(struct transaction *t, uint64_t skip_tables, enum capture_mode mode,
		   struct err *e)
{
	struct namespace *ns = t->ns;

	if (transact_bytes(t) == 0 || skip_tables == UINT64_MAX)
		return 0;
	ns->capture.mode = mode;
	ns->applier.skip_tables = skip_tables;
	ns->applier.grows = ns->transactions.version != t->first;
	int code = apply_all_parts(t, e);
	ns->applier.grows = false;
	ns->applier.skip_tables = 0;
	ns->capture.mode = CAPTURE_OFF;
	if (ns->applier.schema_changed) {
		namespace_schema_changed(ns);
		if (!code)
			code = schema_load(&ns->schema, e);
	}
	/* These records no longer match, because others have committed first. */
	if (code == ERR_CORRUPT && e->detail.reason != REASON_DAMAGED) {
		char text[ERR_TEXT_MAX];
		snprintf(text, sizeof text, "%.300s", e->text);
		code = err_set(e, ERR_CONFLICT, "it conflicts with a concurrent commit (%s)", text);
	}
	return code;
}

int transact_resume_tables(struct transaction *t, uint64_t tables, struct err *e)
{
	struct namespace *ns = t->ns;
	struct transactions *x = &ns->transactions;
	int code = transact_park(ns, e);

	if (!code)
		code = namespace_begin(ns, e);
	if (!code)
		code = namespace_run_watched(ns, SQL_TRANSACTION, e);
	if (code)
		return code;
	if (!ns->since_us)
		ns->since_us = clock_mono_us(); /* so that it is parked and committed in time */
	begin_to_write(t);
	atomic_fetch_sub(&ns->store->transactions_parked, 1);
	INVARIANT(!x->live && ns->mode == MODE_EXECUTE);
	x->live = t;
	t->missing = ns->applier.skip ? UINT64_MAX : t->changed_tables & ~tables;
	code = transact_apply(t, ~tables, CAPTURE_OFF, e);
	if (!code && ns->applier.reached)
		code = ns->applier.reached(ns->applier.reached_ctx, t->rows, e);
	if (!code)
		return 0;
	/* The rest of SQLite's transaction is lost too, but it is in the log. */
	if (sqlite3_get_autocommit(ns->connection.db)) {
		namespace_lose_live(ns);
		ns->broken = true;
		return code == ERR_CONFLICT ? damage_explain_rollback(ns, e) : code;
	}
	struct err parking;
	int lost = transact_park(ns, &parking);
	if (lost)
		*e = parking;
	return lost ? lost : code;
}

int transact_resume(struct transaction *t, struct err *e)
{
	return t->ns->transactions.live == t && !t->missing
		       ? 0
		       : transact_resume_tables(t, UINT64_MAX, e);
}

int transact_retrace(struct transaction *t, uint64_t from, applier_reached *reached, void *ctx,
		     struct err *e)
{
	struct applier *a = &t->ns->applier;

	a->skip = from >= t->dependent_rows ? from : 0;
	a->reached = reached;
	a->reached_ctx = ctx;
	int code = transact_resume_tables(t, UINT64_MAX, e);
	a->skip = 0;
	a->reached = NULL;
	return code;
}

int transact_savepoint(struct transaction *t, const struct statement *st, struct err *e)
{
	const char *name = st->object ? st->object : "";

	if (st->kind == STATEMENT_SAVEPOINT)
		return set_savepoint(t, name, e);
	int at = savepoints_find(&t->savepoints, name, e);
	if (at < 0)
		return at;
	savepoints_keep(&t->savepoints, (uint32_t)at + (st->kind == STATEMENT_ROLLBACK_TO));
	return 0;
}

int transact_control(struct run *run, struct statement *st, struct err *e)
{
	struct transaction *t = run->ns->transactions.live;

	if (!t)
		return err_set(e, ERR_IO, "the transaction is not open on this node");
	if (st->kind == STATEMENT_BEGIN)
		return err_set(e, ERR_SQL, "cannot start a transaction within a transaction");
	if (st->kind == STATEMENT_COMMIT || st->kind == STATEMENT_ROLLBACK)
		return err_set(e, ERR_UNSUPPORTED,
			       "an interactive transaction is ended by a separate step, not by a "
			       "statement");
	if (run->began || run->controlled || run->r->sql->statements_n != 1)
		return err_set(e, ERR_UNSUPPORTED,
			       "in an interactive transaction, %s needs a separate request",
			       st->kind == STATEMENT_SAVEPOINT ? "SAVEPOINT"
			       : st->kind == STATEMENT_RELEASE ? "RELEASE"
							       : "ROLLBACK TO");
	run->controlled = true;
	int code = transact_savepoint(t, st, e);
	if (!code && st->kind == STATEMENT_ROLLBACK_TO) {
		run->cut = t->savepoints.marks[t->savepoints.n - 1];
		if (!run->cut.len) /* the savepoint was set before the records had their header */
			run->cut.len = t->items_at;
	}
	return code;
}

/* Checks whether a checkpoint still delays the transaction's snapshot. If not, it increments
 * transactions_ended, which makes waiting requests retry. */
static bool still_awaits_checkpoint(struct transaction *t)
{
	t->awaits_checkpoint = namespace_view_must_wait(t->ns, false);
	t->ns->store->transactions_ended += !t->awaits_checkpoint;
	return t->awaits_checkpoint;
}

void transact_abort(struct transaction *t, const char *why)
{
	struct err ignored;

	if (t->ns->transactions.live == t)
		transact_park(t->ns, &ignored);
	transact_end(t, false, why);
}

uint64_t store_transactions_expire(struct store *s, uint64_t now_ms)
{
	/* At fixed times, so that the caller's timer is not set anew in every round. */
	uint64_t next_ms = UINT64_MAX, look_ms = now_ms - now_ms % LEFT_MS + LEFT_MS;

	for (struct transaction *t = s->transactions, *after; t; t = after) {
		after = t->next;
		if (presence_is_gone(t->sender))
			transact_abort(t, "the leader lost the connection to its client or the "
					  "client's node");
		bool offloaded = t->offload && !offload_was_left(t->offload);
		if ((offloaded || t->sender) && look_ms < next_ms)
			next_ms = look_ms;
		if (offloaded)
			continue;
		if (t->offload && t->client == 0) {
			transact_end(t, false, NULL);
			continue;
		}
		transact_is_back(t);
		if (t->ns && t->awaits_checkpoint && still_awaits_checkpoint(t) &&
		    now_ms + CHECKPOINT_MS < next_ms)
			next_ms = now_ms + CHECKPOINT_MS;
		if (t->ns && t->owner.waiter)
			t->used_ms = now_ms;
		uint64_t idle_ms = t->ns ? s->o.transactions.idle_ms : OVER_MS;
		uint64_t read_ms = t->view ? frozen_used_ms(s->frozen, t->view) : 0;
		uint64_t due_ms = (read_ms > t->used_ms ? read_ms : t->used_ms) + idle_ms;
		bool idle = now_ms >= due_ms;
		if (t->ns && t->begun_ms + s->o.transactions.total_ms < due_ms)
			due_ms = t->begun_ms + s->o.transactions.total_ms;
		if (now_ms < due_ms) {
			next_ms = due_ms < next_ms ? due_ms : next_ms;
			continue;
		}
		if (!t->ns) {
			unlink_one(s, t);
			continue;
		}
		char why[120];
		snprintf(why, sizeof why,
			 idle ? "its client was idle for %u ms" : "it was open for %u ms",
			 idle ? s->o.transactions.idle_ms : s->o.transactions.total_ms);
		transact_abort(t, why);
	}
	return next_ms;
}

void store_transactions_end(struct store *s, const char *why)
{
	for (struct transaction *t = s->transactions; t; t = t->next)
		if (t->ns)
			transact_abort(t, why);
}

uint64_t store_transactions_age_ms(const struct store *s, uint64_t now_ms)
{
	uint64_t begun_ms = now_ms;

	for (const struct transaction *t = s->transactions; t; t = t->next) {
		if (t->ns && t->begun_ms < begun_ms)
			begun_ms = t->begun_ms;
	}
	return now_ms - begun_ms;
}

uint64_t store_transactions_ended(const struct store *s)
{
	return s->transactions_ended;
}

void store_transactions_count(struct store *s, struct store_transactions *ret_count)
{
	*ret_count = (struct store_transactions){
		.open = atomic_load(&s->transactions_open),
		.snapshots = frozen_count(s->frozen),
		.parked = atomic_load(&s->transactions_parked),
	};
}
