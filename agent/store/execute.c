#include "agent/store/execute.h"

#include "agent/store/commit.h"
#include "agent/store/fence.h"
#include "agent/store/merge/merge.h"
#include "agent/store/merge/stamps.h"
#include "agent/store/namespace/state.h"
#include "agent/store/online/request.h"
#include "agent/store/rows/large_write.h"
#include "agent/store/rows/old_values.h"
#include "agent/store/run/budget.h"
#include "agent/store/run/retry.h"
#include "agent/store/run/run.h"
#include "agent/store/run/table_events.h"
#include "agent/store/transaction/offload.h"
#include "agent/store/transaction/claims.h"
#include "agent/store/transaction/ranges.h"
#include "agent/store/transaction/steps.h"
#include "agent/store/transaction/transact.h"
#include "agent/store/transaction/view.h"
#include "common/invariant.h"

#define POSTPONED 1	 /* a request is to run again after the others of its batch */
#define POSTPONED_MAX 64 /* of one batch */

void execute_begin_as(struct batch *b, struct run *run, uint64_t sequence)
{
	struct namespace *ns = b->ns;
	struct store *s = ns->store;

	stamps_watch(ns);
	old_values_begin(&ns->capture, &s->o, run->r);
	run->start = capture_mark(&ns->capture);
	ns->hlc_us = s->hlc_us = b->now_us > s->hlc_us ? b->now_us : s->hlc_us + 1;
	capture_begin(&ns->capture, s->hlc_us, run->r->sql->client, sequence);
	capture_user(&ns->capture, run->r->sql->user); /* empty below feature level 4 */
}

void execute_begin(struct batch *b, struct run *run)
{
	execute_begin_as(b, run, run->r->sql->sequence);
}

static int add_derived_records(struct run *run, struct err *e)
{
	struct buf events;

	buf_init(&events, SIZE_MAX);
	int code = table_events_log(run, &events, e);
	if (!code)
		code = stamps_add(run, buf_slice(&events), e);
	buf_done(&events);
	return code;
}

int execute_conclude(struct batch *b, struct run *run, struct err *e)
{
	struct namespace *ns = run->ns;
	int code = attempt_check(run, e);

	if (!code && ns->capture.write_set)
		code = steps_admit(run, e);
	if (!code && ns->capture.locks)
		code = claims_admit_table_locks(ns, ns->capture.client, e);
	if (code || ns->capture.records == run->start.records ||
	    (code = add_derived_records(run, e)))
		return code;
	retry_put_response(run, &b->answer);
	if (!buf_ok(&b->answer))
		return err_set(e, ERR_NOMEM, "no memory for a response");
	capture_end(&ns->capture, buf_slice(&b->answer));
	code = capture_check(&ns->capture, e);
	return code ? code : budget_admit(run, e);
}

/* Neither executed before nor fenced. */
static bool is_new_write(struct namespace *ns, const struct sql_request *q)
{
	const struct dedup_entry *last = q->client ? dedup_find(&ns->dedup, q->client) : NULL;

	return !last || (!sql_is_fenced(last->sequence) &&
			 (q->sequence == 0 || q->sequence > last->sequence));
}

int execute_keep(struct batch *b, struct run *run, struct err *e)
{
	struct namespace *ns = b->ns;
	struct store_request *r = run->r;
	uint64_t records = ns->capture.records;
	int code = 0;

	if (run->began)
		code = namespace_run_watched(ns, SQL_RELEASE, e);
	if (code)
		return code;
	r->wrote = records != run->start.records;
	if (!r->wrote) {
		capture_cut(&ns->capture, run->start);
		return 0;
	}
	INVARIANT(!ns->broken && ns->in_transaction);
	INVARIANT(ns->transactions.history.committed <= ns->applied);
	INVARIANT(is_new_write(ns, r->sql));
	code = merge_keep(run, &b->ordinal, e);
	if (!code && r->sql->client && r->sql->sequence)
		code = dedup_put(&ns->dedup, r->sql->client, r->sql->sequence, DEDUP_UNPROPOSED,
				 b->ordinal, buf_slice(&b->answer), e);
	b->ordinal++;
	ns->changed = true;
	if (run->defines)
		ns->defined = NAMESPACE_UNPROPOSED;
	ns->transactions.version++;
	ns->store->transactions_ended += ns->capture.locks;
	ns->transactions.history.newest = ns->applied + 1;
	if (ns->capture.write_set)
		history_add(&ns->transactions.history, ns->capture.write_set);
	/* The emptied table has no open transaction's rows, so TRUNCATE numbers from 1 again. */
	ns->transactions.age += ns->capture.write_set && ns->capture.write_set->defines;
	ns->rows += records - run->start.records;
	ranges_after_define(run, run->online ? run->online->table : NULL);
	return code;
}

bool execute_defer_as_large(struct batch *b, struct store_request *r)
{
	if (!attempt_may_be_large(b->ns, r) || merge_needs_one_entry(r))
		return false;
	r->large = true;
	r->status = err_set(&r->err, ERR_BUSY, "deferred to log entries of its own");
	return true;
}

/* A request that did not fit after others may fit into an entry of its own, into several, or
 * without its old values. */
int execute_refuse_full(struct batch *b, struct run *run)
{
	const struct capture *k = &b->ns->capture;
	struct store_request *r = run->r;
	bool full = r->status == ERR_LIMIT && k->failed == ERR_LIMIT;
	struct err unused;

	if (full && run->start.len > k->start)
		return err_set(&r->err, ERR_BUSY, "the log entry is full; deferred to the next");
	if (full && execute_defer_as_large(b, r))
		return ERR_BUSY;
	if (!full && r->status != ERR_DISK_FULL &&
	    large_write_status(k->large, &unused) != ERR_LIMIT)
		return r->status;
	if (!old_values_give_up(k, r))
		return r->status;
	r->large = r->lacks_space = false;
	return err_set(&r->err, ERR_BUSY, "deferred, to be logged without its old values");
}

struct slice execute_before(const struct batch *b, const struct run *run)
{
	size_t start = b->ns->capture.start;

	return slice_of(b->payload->data + start, run->start.len - start);
}

int execute_begin_parts(struct batch *b, struct err *e)
{
	const struct store_options *o = &b->ns->store->o;

	b->ns->capture.large = large_write_new(o->write_bytes_max, o->entry_bytes_max);
	return b->ns->capture.large ? 0 : err_set(e, ERR_NOMEM, "no memory for a large request");
}

static int begin_large(struct batch *b, struct run *run, struct err *e)
{
	struct capture *k = &run->ns->capture;

	k->shifts = 0;
	k->write_set->all = k->write_set->overflowed = true;
	int code = claims_admit(run->ns, NULL, run->r, k->write_set, e);
	return code ? code : execute_begin_parts(b, e);
}

int execute_conclude_parts(struct batch *b, struct err *e)
{
	struct capture *k = &b->ns->capture;
	struct buf *out = k->out;

	if (!k->large)
		return 0;
	bool several = large_write_count(k->large) > 0;
	int code = several ? large_write_add(k->large,
					     slice_of(out->data + k->start, out->len - k->start), e)
			   : 0;
	if (!code)
		code = large_write_seal(k->large, e);
	if (code || !several)
		return code;
	buf_cut(out, k->start);
	code = large_write_put(k->large, 0, 0, out, e);
	if (code)
		return code;
	b->ns->store->large = k->large;
	k->large = NULL;
	b->closed = b->ns->not_retained = true;
	return 0;
}

/* Empty unless it is to be logged. */
static struct slice origin_of(const struct namespace *ns, const struct store_request *r)
{
	return ns->capture.whole ? sql_first_statement(r->sql).descriptor.origin : slice_str("");
}

static int log_origin(struct run *run, struct err *e)
{
	struct slice origin = origin_of(run->ns, run->r);

	if (!origin.n)
		return 0;
	if (2 * origin.n > run->ns->store->o.entry_bytes_max) /* as hexadecimal digits */
		return err_set(e, ERR_LIMIT, "the statement is too large for a log entry");
	int code = run_write_ready(run, e);
	if (!code)
		capture_optional(&run->ns->capture, RECORD_ORIGIN, origin);
	return code;
}

static int run_and_conclude(struct batch *b, struct run *run)
{
	struct namespace *ns = b->ns;
	struct store *s = ns->store;
	struct store_request *r = run->r;

	INVARIANT(!ns->transactions.live && !b->closed);
	steps_watch(run);
	execute_begin(b, run);
	ns->connection.statement_ms_max = attempt_ms_max(&s->o, r->sql);
	/* A query that is offloaded cannot wait for locks. */
	bool may_wait = r->sql->flags & SQL_LOCK && ns->transactions.locks.n;
	connection_limit(&ns->connection,
			 r->offload || r->large || may_wait ? 0 : s->o.busy_ms_max);
	if (r->large && (r->status = begin_large(b, run, &r->err)))
		return r->status;
	if ((r->status = log_origin(run, &r->err)))
		return r->status;
	ns->connection.internal = false;
	int code = run->online ? online_run(run) : run_request(run);
	ns->connection.internal = true;
	if (!code)
		code = r->status = execute_conclude(b, run, &r->err);
	return code ? code : (r->status = execute_conclude_parts(b, &r->err));
}

static int keep_request(struct batch *b, struct run *run, struct err *e)
{
	struct namespace *ns = b->ns;
	int code = execute_keep(b, run, e);

	if (run->online && run->online->draft) {
		online_used(ns, run->online->draft);
		b->closed = true;
		run->r->awaits = AWAITS_FLUSH;
	}
	if (!code && run->began && !run->files && !run->merges && !run->r->wrote)
		retry_remember_unchanged(&ns->unchanged, run->r);
	run_done(run);
	if (code)
		ns->broken = true;
	return code;
}

static int undo_request(struct batch *b, struct run *run, struct err *e)
{
	struct namespace *ns = b->ns;
	struct store_request *r = run->r;
	bool too_long = ns->connection.busy_too_long;

	r->status = execute_refuse_full(b, run);
	int code = attempt_undo(run, execute_before(b, run), e);
	run_done(run);
	if (!code && too_long && !r->large) {
		offload_want(r, false);
		return 0;
	}
	if (!code && r->status == ERR_DISK_FULL)
		budget_explain(ns, r);
	if (!code && r->err.detail.reason == REASON_DAMAGED && r->status &&
	    ns->store->node.damaged) {
		store_note_error(ns->store, ns->id, &r->err); /* the other requests go on */
	} else if (!code && (r->status == ERR_IO || r->status == ERR_CORRUPT)) {
		*e = r->err;
		code = r->status;
	}
	return code;
}

/* Whether the request may be postponed when a page is not cached (sqlite/prefetch.h). After that
 * failed read, nothing may use the database before the rollback. The code for locks and reserved
 * keys would, and virtual tables have state of their own. */
static bool can_postpone(const struct run *run)
{
	const struct namespace *ns = run->ns;

	return !run->online && !run->r->large && !ns->transactions.open_n &&
	       !ns->transactions.locks.n && !ns->store->offload &&
	       !(ns->schema.listing.flags & LISTED_VIRTUAL);
}

static int postpone_request(struct batch *b, struct run *run, struct err *e)
{
	int code = attempt_undo(run, execute_before(b, run), e);

	run_done(run);
	return code ? code : POSTPONED;
}

/* may_postpone: it returns POSTPONED instead of waiting for the disk. */
static int execute_request(struct batch *b, struct store_request *r, bool may_postpone,
			   struct err *e)
{
	struct namespace *ns = b->ns;
	struct run run = attempt_of(ns, r);
	struct online_run online;
	int code;

	r->status = 0;
	r->wrote = false;
	r->duplicate_of = 0;
	r->results_n = 0;
	r->settled = r->changed = false;
	r->awaits = AWAITS_NOTHING;
	bool fences = request_kind_fences(r->sql->kind);
	if (!fences && retry_respond(ns, r))
		return 0;
	if (b->closed ||
	    (b->payload->len > ns->capture.start && (r->large || origin_of(ns, r).n))) {
		r->status = err_set(&r->err, ERR_BUSY, "deferred to the next log entry");
		return 0;
	}
	if (fences)
		return fence_execute(b, r, e);
	if (r->sql->step == SQL_STEP_COMMIT)
		return commit_step(b, r, e);
	if (offload_is_back(r))
		return commit_offload(b, r, e);
	if (offload_is_doing(b->ns, r))
		return 0;
	if (!online_continues_vacuum(ns, r))
		r->status = planned_check(r->sql, ns->defined, &r->err);
	if (r->status)
		return 0;
	code = transact_park(ns, e);
	if (!code)
		code = online_admit(ns, r, b->payload->len == ns->capture.start, &online, e);
	if (code || r->status)
		return code;
	run.online = online.table[0] ? &online : NULL;
	run.may_prefetch = may_postpone && can_postpone(&run);
	if (!run_and_conclude(b, &run))
		code = keep_request(b, &run, e);
	else
		code = run.prefetching ? postpone_request(b, &run, e) : undo_request(b, &run, e);
	ns->connection.statement_ms_max = ns->store->o.statement_ms_max;
	return code;
}

static void retain(struct namespace *ns, struct slice entry)
{
	namespace_retain(ns, entry);
	online_note(ns, entry);
}

/* Executes the requests that may become part of the entry. */
static int execute_entry(struct batch *b, struct store_request *const *requests, size_t n,
			 struct err *e)
{
	struct namespace *ns = b->ns;
	struct store_request *postponed[POSTPONED_MAX];
	size_t start = b->payload->len, postponed_n = 0;
	int code = 0;

	capture_start(&ns->capture, b->payload, ns->id, ns->store->o.entry_bytes_max);
	for (size_t i = 0, next = 0; !code && (i < n || next < postponed_n);) {
		bool first_try = i < n && postponed_n < POSTPONED_MAX;
		struct store_request *r = first_try ? requests[i++] : postponed[next++];
		if (next == postponed_n)
			next = postponed_n = 0;
		if (store_is_step(r->sql) || offload_is_wanted(r))
			continue;
		code = execute_request(b, r, first_try && (i < n || postponed_n > 0), e);
		large_write_free(ns->capture.large);
		ns->capture.large = NULL;
		if (code == POSTPONED) {
			postponed[postponed_n++] = r;
			code = 0;
		} else {
			claims_tried(ns->store, r);
		}
	}
	if (code)
		buf_cut(b->payload, start);
	else if (b->payload->len > start)
		retain(ns, slice_from(buf_slice(b->payload), start));
	ns->capture.write_set = NULL;
	return code;
}

static int execute_ranges(struct batch *b, struct err *e)
{
	size_t start = b->payload->len;
	int code = ranges_log(b->ns, b->now_us, b->payload, e);

	if (!code && b->payload->len > start)
		retain(b->ns, slice_from(buf_slice(b->payload), start));
	return code;
}

static int await_ranges(struct store_request *const *requests, size_t n)
{
	for (size_t i = 0; i < n; i++) {
		request_defer(requests[i], AWAITS_RANGES, "deferred until the counters are raised");
		requests[i]->wrote = false;
	}
	return 0;
}

/* Loads what a batch needs. */
static int prepare(struct namespace *ns, bool *ret_inherited, struct err *e)
{
	int code = namespace_set_mode(ns, MODE_EXECUTE, e);

	/* The namespace has applied or lost entries since the last batch. */
	if (ns->transactions.history_index != ns->applied) {
		history_restart(&ns->transactions.history, ns->applied);
		dedup_forget(&ns->unchanged);
	}
	ns->transactions.history_index = ns->applied;
	if (!code)
		code = schema_load(&ns->schema, e);
	if (!code)
		code = dedup_load(&ns->dedup, &ns->connection, e);
	return code ? code : ranges_load(ns, ret_inherited, e);
}

int execute_batch(struct namespace *ns, struct store_request *const *requests, size_t n,
		  uint64_t now_us, struct buf *payload, struct err *e)
{
	struct store *s = ns->store;
	struct batch b = {.ns = ns, .payload = payload, .now_us = now_us};
	uint64_t failed = 0, records = 0;
	size_t start = payload->len, steps = 0;
	bool inherited = false;
	int code = prepare(ns, &inherited, e);

	s->wall_us = now_us;
	if (!code && inherited && n > 0)
		return await_ranges(requests, n);
	for (size_t i = 0; i < n; i++)
		steps += store_is_step(requests[i]->sql);
	if (!code && steps)
		code = steps_read(ns, requests, n, e);
	if (!code)
		code = view_secure(ns, requests, n, e);
	if (!code)
		code = offload_begin(ns, requests, n, e);
	if (code)
		return code;
	buf_init(&b.answer, RETRY_BYTES_MAX + 64);
	if (steps < n) {
		code = execute_entry(&b, requests, n, e);
		records = ns->capture.records;
	} else if (n == 0) {
		code = execute_ranges(&b, e);
	}
	buf_done(&b.answer);
	if (!code && steps)
		code = steps_write(ns, requests, n, now_us, e);
	if (!code && ns->broken)
		code = damage_explain_rollback(ns, e);
	if (code) {
		ns->broken = true; /* there will be no entry, but the changes are there */
		buf_cut(payload, start);
	}
	for (size_t i = 0; i < n; i++) {
		failed += requests[i]->status != 0;
		claims_tried(s, requests[i]);
	}
	pthread_mutex_lock(&s->lock);
	s->stats.requests += n;
	s->stats.failed += failed;
	s->stats.rows_captured += records;
	pthread_mutex_unlock(&s->lock);
	return code;
}
