#include "console/testing/load/run/workload_mix.h"

#include "common/clock.h"
#include "console/testing/load/run/drive.h"
#include "console/testing/load/workload/sql_workload.h"

#include <inttypes.h>
#include <stdlib.h>

static_assert(SQL_WORKLOAD_OPERATIONS_MAX <= RESULT_KINDS_MAX, "each has its own result");

struct running_mix {
	struct crew_kind kinds[SQL_WORKLOAD_OPERATIONS_MAX];
	struct sql_caller **callers; /* one for each member */
	_Atomic uint64_t unexpected;
	struct err first_unexpected;
};

static struct sql_caller *caller_of(const struct crew_member *m)
{
	return ((struct running_mix *)m->crew->ctx)->callers[m->id];
}

static int prepare(struct crew_member *m, void *unused, struct err *e)
{
	(void)unused;
	return sql_caller_prepare(caller_of(m), m->session.source, e);
}

static int attempt(struct crew_member *m, void *ctx, struct err *e)
{
	struct tally_op *op = ctx;
	uint64_t timeout_ms = m->session.options->timeout_ms, begun_ms = clock_mono_ms();
	int rc = sql_workload_attempt(caller_of(m), m->session.source, &op->rows, e);

	/* Recognize a timeout by the elapsed time, since each driver has its own error for it.
	 * PostgreSQL's statement_timeout is a tenth shorter than --timeout. */
	if (!session_is_temporary(rc) || clock_mono_ms() - begun_ms < timeout_ms - timeout_ms / 10)
		return rc;
	e->code = rc == ERR_UNKNOWN_OUTCOME ? rc : ERR_TIMEOUT;
	return err_wrap(e, "no result within --timeout");
}

static int operate(struct crew_member *m, uint64_t planned_us, uint64_t *now_us, struct err *e)
{
	struct running_mix *g = m->crew->ctx;
	struct tally_op op = {0};
	bool lost = false;

	m->kind = sql_workload_choose(caller_of(m));
	op.reading = !g->kinds[m->kind].writes;
	int rc = crew_insist(m, attempt, &op, &lost, planned_us, e);
	*now_us = clock_mono_us();
	if (rc == 0)
		crew_count(m, &op, planned_us, *now_us);
	if (rc == ERR_NOT_FOUND && atomic_fetch_add(&g->unexpected, 1) == 0)
		g->first_unexpected = *e;
	return rc == ERR_NOT_FOUND || session_is_unknown(rc) ? 0 : rc;
}

static int make_callers(struct running_mix *g, const struct worker_options *o, struct err *e)
{
	struct sql_caller_options c = {
		.rows = {.schema = o->schema, .seed = o->seed, .rows_n = o->rows_n},
		.callers = o->workers * o->concurrency,
	};
	int rc = 0;

	for (uint32_t i = 0; i < o->concurrency && !rc; i++) {
		c.caller = (o->worker - 1) * o->concurrency + i;
		rc = sql_caller_new(&g->callers[i], o->mix.workload, &c, e);
	}
	return rc;
}

int workload_mix_run(const struct mix *m, struct result *r, struct err *e)
{
	const struct worker_options *o = m->options;
	const struct sql_workload *w = o->mix.workload;
	struct running_mix g = {.callers = calloc(o->concurrency, sizeof *g.callers)};
	struct drive d = {
		.options = o,
		.join = m->join,
		.partial = m->partial,
		.source = sql_workload_source(w),
		.kinds = g.kinds,
		.kinds_n = sql_workload_operations(w),
		.at_most_once = true,
		.prepare = prepare,
		.operate = operate,
		.ctx = &g,
	};
	int rc;

	if (!g.callers)
		return err_set(e, ERR_NOMEM, "no memory for %u connections", o->concurrency);
	for (uint32_t i = 0; i < d.kinds_n; i++)
		g.kinds[i] = (struct crew_kind){sql_workload_name(w, i), sql_workload_weight(w, i),
						sql_workload_writes(w, i)};
	rc = make_callers(&g, o, e);
	if (!rc)
		rc = drive_run(&d, r, e);
	if (!rc && g.unexpected)
		rc = err_set(e, ERR_NOT_FOUND,
			     "%" PRIu64 " operations did not find the rows they expect; the first: "
			     "%.300s",
			     (uint64_t)g.unexpected, g.first_unexpected.text);
	if (!rc && r->mixed.counts.errors && !r->mixed.counts.ops)
		rc = err_set(e, ERR_TIMEOUT, "every operation timed out or lost its connection");
	for (uint32_t i = 0; i < o->concurrency; i++)
		sql_caller_free(g.callers[i]);
	free(g.callers);
	return rc;
}
