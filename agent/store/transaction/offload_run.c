#include "agent/store/namespace/state.h"
#include "agent/store/rows/old_values.h"
#include "agent/store/run/attempt.h"
#include "agent/store/run/numbering.h"
#include "agent/store/sqlite/overlay.h"
#include "agent/store/transaction/offload.h"
#include "agent/store/transaction/offload_state.h"
#include "agent/store/transaction/generated.h"
#include "common/clock.h"

/* Applies what the transaction has written before. */
static int apply_own(struct offload *a, struct namespace *ns, struct err *e)
{
	if (a->records.len <= a->items_at)
		return 0;
	int code = namespace_begin(ns, e);
	ns->applier.grows = a->grows;
	if (!code)
		code = namespace_apply_open(ns, &a->records, 0, true, e);
	a->unfit |= ns->applier.schema_changed;
	return code;
}

static void capture_into(struct offload *a, struct namespace *ns)
{
	struct capture *k = &ns->capture;

	capture_go_on(k, &a->records, 0, a->o.entry_bytes_max);
	capture_set_whole(k, a->o.format.whole_rows);
	k->namespace = ns->id;
	if (a->records.len == 0) {
		capture_begin(k, clock_wall_us(), 0, 0);
		a->items_at = a->records.len;
	}
	k->request++;
	k->records = a->rows;
	k->write_set = &a->write_set;
	k->write_set->step = a->step;
}

static int run(struct offload *a, struct namespace *ns, struct store_request *r)
{
	struct run run = attempt_of(ns, r);

	run.transaction = &a->guards;
	run.step = a->step;
	a->guards.ns = ns;
	capture_into(a, ns);
	old_values_begin(&ns->capture, &a->o, r);
	ns->connection.over = &a->over;
	numbering_add(&ns->numbering, &a->skipped, NULL);
	generated_begin(&run);
	attempt_run(&run);
	int code = generated_end(&run);
	numbering_add(&a->numbered, &ns->numbering, &a->skipped);
	a->too_large = code == ERR_DISK_FULL || (code == ERR_LIMIT && ns->capture.failed == code);
	a->rows = ns->capture.records;
	a->changes = run.changes;
	a->last_rowid = run.last_rowid;
	/* At SERIALIZABLE a failed statement must take locks, which only the writer can do. */
	a->unfit |= code == ERR_SQL && a->step && isolation_of(r->sql) == ISOLATION_SERIALIZABLE;
	a->refused = code == ERR_SQL && a->step && run.refused;
	a->unfit |= run.schema_changed || a->write_set.defines || a->write_set.virtual ||
		    a->write_set.failed;
	run_done(&run);
	return code;
}

/* Whether the error comes from the private state itself; the request then runs on the writer. */
static bool is_own_trouble(int code)
{
	return code == ERR_IO || code == ERR_CORRUPT || code == ERR_NOMEM || code == ERR_DISK_FULL;
}

void store_offload_run(struct store_request *r, uint64_t left_ms)
{
	struct offload *a = r->offload;
	struct overlay *o = NULL;
	struct namespace ns;

	left_ms -= left_ms / 10;
	if (!a->o.statement_ms_max || left_ms < a->o.statement_ms_max)
		a->o.statement_ms_max = left_ms > 0 ? (uint32_t)left_ms : 1;
	a->status = overlay_new(&o, pinned_frames(a->pinned), a->vfs, &a->err);
	if (!a->status) {
		struct store s = {.o = a->o, .offload = true};
		a->status = state_open_private(&s, &ns, a->ns, overlay_vfs(o), &a->err);
		if (!a->status)
			a->status = apply_own(a, &ns, &a->err);
		if (!a->status && (a->status = run(a, &ns, r)))
			a->err = r->err;
		a->statement = r->statement;
		a->offset = r->offset;
		a->took_us = r->took_us;
		namespace_done(&ns);
		state_done_locks(&s);
	}
	overlay_free(o);
	pinned_free(a->pinned);
	a->pinned = NULL;
	a->unfit |= is_own_trouble(a->status);
	/* The request's own buffer is cleared before its next step. */
	a->results = r->results;
	a->results_n = r->results_n;
	buf_init(&r->results, a->results.max);
	a->state = OFFLOAD_BACK;
}
