#include "agent/store/commit.h"

#include "agent/store/namespace/state.h"
#include "agent/store/rows/large_write.h"
#include "agent/store/run/read_only.h"
#include "agent/store/transaction/offload.h"
#include "agent/store/transaction/steps.h"
#include "agent/store/transaction/transact.h"
#include "agent/store/transaction/validate.h"
#include "common/invariant.h"
#include "common/mark.h"

/* `payload` has no END. */
static void copy_items(const struct run *run, struct slice payload, size_t items_at)
{
	struct capture *k = &run->ns->capture;
	struct record_iter it;
	struct record r;

	k->has_old = k->old_until > 0;
	if (!run->r->without_old_values || !record_iter_init(&it, payload)) {
		capture_items(k, slice_from(payload, items_at), 0);
		return;
	}
	while (record_next(&it, &r) == 1)
		if (r.kind != RECORD_BEGIN)
			capture_items(k, record_item(&it, &r), 0);
}

static int copy_records(const struct run *run, struct transaction *t, struct err *e)
{
	struct capture *k = &t->ns->capture;

	for (uint32_t i = 0; i < large_write_count(t->parts) && !capture_check(k, e); i++) {
		struct slice part = large_write_read(t->parts, i);
		if (large_write_status(t->parts, e))
			return e->code = ERR_CONFLICT;
		part.n -= CAPTURE_PART_END_BYTES;
		copy_items(run, part, t->items_at);
		capture_end_full_part(k);
	}
	copy_items(run, buf_slice(&t->records), t->items_at);
	k->records += t->rows;
	return 0;
}

/* Adds a transaction's records to the entry: unchanged, if nobody else has written since they were
 * captured and their format is current; otherwise as the changes that they make to the current
 * state. */
static int put_records(struct run *run, struct transaction *t, struct err *e)
{
	struct namespace *ns = run->ns;
	bool whole = t->first == ns->transactions.version && !t->other_format;
	int code;

	if (run->r->read_only && (t->was_writable || run->r->was_writable))
		return read_only_refuse(run->r->sql->namespace, e);
	if (whole) {
		code = transact_resume(t, e);
		return code ? code : copy_records(run, t, e);
	}
	/* Schema changes can only be committed unchanged. The lock on the namespace should have
	 * kept other writers out; if one got in, the transaction fails. */
	if (ns->transactions.locks.everything == &t->owner)
		return err_set(e, ERR_CONFLICT,
			       t->other_format ? "FEED_ROWS was changed during a transaction with "
						 "schema changes; run it again"
					       : "a write conflicts with its schema changes");
	MARK(transaction_done_again_at_commit);
	code = transact_park(ns, e);
	if (!code)
		code = run_write_ready(run, e);
	if (!code && t->counters.n && sequences_exist(run->c))
		code = sequences_before(&ns->sequences, run->c, &t->counters, e);
	return code ? code : transact_apply(t, 0, CAPTURE_ROWS, e);
}

static int commit_records(struct batch *b, struct run *run, struct transaction *t, struct err *e)
{
	struct namespace *ns = b->ns;
	struct store_request *r = run->r;
	int code, lost = 0;

	INVARIANT(t->ns == ns && t->wrote && (!t->offload || t->offload == r->offload));
	ns->capture.write_set = NULL; /* its rows are locked */
	run->defines = ns->transactions.locks.everything == &t->owner;
	execute_begin(b, run);
	code = r->status = r->large ? execute_begin_parts(b, &r->err) : 0;
	if (!code)
		code = r->status = put_records(run, t, &r->err);
	if (!code)
		code = r->status = execute_conclude(b, run, &r->err);
	if (!code)
		code = r->status = execute_conclude_parts(b, &r->err);
	if (!code) {
		/* SQLite has no other transaction's uncommitted rows, and all of this one's. */
		INVARIANT(!ns->transactions.live || (ns->transactions.live == t && !t->missing));
		lost = execute_keep(b, run, e);
		if (!lost && ns->transactions.live == t)
			lost = namespace_run_watched(ns, SQL_TRANSACTION_RELEASE, e);
		if (lost)
			ns->broken = true;
		else
			transact_end(t, true, NULL);
		return lost;
	}
	r->status = execute_refuse_full(b, run);
	lost = attempt_undo(run, execute_before(b, run), e);
	if (!lost)
		lost = transact_park(ns, e);
	if (!lost && (r->status == ERR_IO || r->status == ERR_CORRUPT)) {
		*e = r->err;
		return r->status;
	}
	if (!lost && r->status != ERR_BUSY)
		steps_fail(t, r);
	return lost;
}

int commit_step(struct batch *b, struct store_request *r, struct err *e)
{
	struct namespace *ns = b->ns;
	struct run run = attempt_of(ns, r);
	struct transaction *t;

	r->status = transact_find(ns, r->sql, &t, &r->err);
	r->settled = true;
	if (r->status)
		return steps_lost(ns, r, e);
	buf_clear(&r->results);
	if (transact_is_away(t, NULL)) {
		r->status = err_set(&r->err, ERR_REFUSED, "its last statement is still running");
		return 0;
	}
	if (transact_bytes(t) > ns->store->o.entry_bytes_max && !r->without_old_values &&
	    execute_defer_as_large(b, r))
		return 0;
	r->status = validate_take_reads(t, r->sql, &r->err);
	if (!r->status)
		r->status = validate_commit(t, &r->err);
	if (r->status)
		return steps_abort(t, r, e);
	if (transact_bytes(t) > 0) {
		r->settled = false;
		sql_result_done(&r->results, t->changes, t->last_rowid);
		r->results_n = 1;
		return commit_records(b, &run, t, e);
	}
	/* SERIALIZABLE reads were checked against commits that may still be lost. */
	r->settled = t->level != ISOLATION_SERIALIZABLE || t->reads_n == 0;
	int code = ns->transactions.live == t ? transact_park(ns, e) : 0;
	if (!code)
		transact_end(t, false, NULL);
	sql_result_done(&r->results, 0, 0);
	r->results_n = 1;
	return code;
}

int commit_offload(struct batch *b, struct store_request *r, struct err *e)
{
	struct namespace *ns = b->ns;
	struct run run = attempt_of(ns, r);
	struct transaction *t;

	offload_take(ns, r, &t);
	if (!t)
		return 0;
	int code = commit_records(b, &run, t, e);
	if (!code)
		offload_settle(ns, r);
	return code;
}
