/* The executor's part in handing over leadership (agent/consensus/handover.h).
 *
 * While transactions are open, only new transactions wait. When none is left, or the grace period
 * is over, nothing begins any more, and the loop is told as soon as the last entry is committed.
 * The loop watches the time, and always ends this with a release.
 */
#include "agent/executor/executor_state.h"

#include "agent/store/transaction/ranges.h"
#include "common/clock.h"

void executor_drain(struct executor *s, uint64_t serial, bool forced, uint32_t grace_ms)
{
	executor_post(s, &(struct executor_mail){.kind = EXECUTOR_DRAIN,
						 .index = serial,
						 .forced = forced,
						 .grace_ms = grace_ms});
}

void executor_release(struct executor *s)
{
	executor_post(s, &(struct executor_mail){.kind = EXECUTOR_RELEASE});
}

void executor_probe(struct executor *s)
{
	executor_post(s, &(struct executor_mail){.kind = EXECUTOR_PROBE});
}

/* Is work in progress that is unlikely to end within the longest drain? */
static bool has_long_work(const struct executor *s)
{
	return s->large.count > 0 ||
	       store_transactions_age_ms(s->store, clock_mono_ms()) > LOOP_DRAIN_MAX_MS;
}

static bool has_transactions(const struct executor *s)
{
	struct store_transactions count;

	store_transactions_count(s->store, &count);
	return count.open > 0;
}

void executor_drain_begin(struct executor *s, uint64_t serial, bool forced, uint32_t grace_ms)
{
	uint64_t now_us = clock_mono_us();

	if (!forced && has_long_work(s))
		loop_drained(s->all->loop, s->group, serial, false);
	else
		s->drain = (struct executor_drain){
			.serial = serial,
			.since_us = now_us,
			.grace_until_us = grace_ms ? now_us + grace_ms * UINT64_C(1000) : 0,
			.closed = !grace_ms && has_long_work(s)};
}

bool executor_drain_holds(const struct executor *s, const struct job *job)
{
	const struct executor_drain *d = &s->drain;

	if (d->serial == 0)
		return false;
	/* A first step that arrived before the drain may belong to an open transaction. */
	return d->closed || !has_transactions(s) ||
	       (job->kind == JOB_SQL && job->sql.step == SQL_STEP_FIRST &&
		job->arrived_us >= d->since_us);
}

void executor_drain_step(struct executor *s)
{
	struct executor_drain *d = &s->drain;

	if (d->serial == 0 || d->reported)
		return;
	d->closed |=
		!has_transactions(s) || (d->grace_until_us && clock_mono_us() >= d->grace_until_us);
	if (d->closed)
		store_ranges_release(s->store);
	d->reported = d->closed && executor_idle(s) && !executor_owes_ranges(s);
	if (d->reported)
		loop_drained(s->all->loop, s->group, d->serial, true);
}

void executor_probe_step(struct executor *s)
{
	if (!s->want_probe || !executor_idle(s))
		return;
	s->want_probe = false;
	if (s->ready && s->stalled_until_ms == 0 && !s->drain.serial && !has_transactions(s))
		executor_propose_empty(s);
}
