/* The shard's part in handing over leadership (agent/consensus/handover.h).
 *
 * While transactions are open, only new transactions wait. When none is left, or the grace period
 * is over, nothing begins any more, and the loop is told as soon as the last entry is committed.
 * The loop watches the time, and always ends this with a release.
 */
#include "agent/shard/shard_state.h"

#include "agent/store/transaction/transact.h"
#include "common/clock.h"

void shard_drain(struct shard *s, uint64_t serial, bool forced, uint32_t grace_ms)
{
	shard_post(s, &(struct shard_mail){.kind = SHARD_DRAIN,
					   .index = serial,
					   .forced = forced,
					   .grace_ms = grace_ms});
}

void shard_release(struct shard *s)
{
	shard_post(s, &(struct shard_mail){.kind = SHARD_RELEASE});
}

void shard_probe(struct shard *s)
{
	shard_post(s, &(struct shard_mail){.kind = SHARD_PROBE});
}

/* Is work in progress that is unlikely to end within the longest drain? */
static bool has_long_work(const struct shard *s)
{
	return s->large.count > 0 ||
	       store_transactions_age_ms(s->store, clock_mono_ms()) > LOOP_DRAIN_MAX_MS;
}

static bool has_transactions(const struct shard *s)
{
	struct store_transactions count;

	store_transactions_count(s->store, &count);
	return count.open > 0;
}

void shard_drain_begin(struct shard *s, uint64_t serial, bool forced, uint32_t grace_ms)
{
	uint64_t now_us = clock_mono_us();

	if (!forced && has_long_work(s))
		loop_drained(s->all->loop, s->group, serial, false);
	else
		s->drain = (struct shard_drain){
			.serial = serial,
			.since_us = now_us,
			.grace_until_us = grace_ms ? now_us + grace_ms * UINT64_C(1000) : 0,
			.closed = !grace_ms && has_long_work(s)};
}

bool shard_drain_holds(const struct shard *s, const struct job *job)
{
	const struct shard_drain *d = &s->drain;

	if (d->serial == 0)
		return false;
	/* An earlier first step may belong to a transaction that is open already. */
	return d->closed || !has_transactions(s) ||
	       (job->kind == JOB_SQL && job->sql.step == SQL_STEP_FIRST &&
		job->arrived_us >= d->since_us);
}

void shard_drain_step(struct shard *s)
{
	struct shard_drain *d = &s->drain;

	if (d->serial == 0 || d->reported)
		return;
	d->closed |=
		!has_transactions(s) || (d->grace_until_us && clock_mono_us() >= d->grace_until_us);
	d->reported = d->closed && shard_idle(s);
	if (d->reported)
		loop_drained(s->all->loop, s->group, d->serial, true);
}

void shard_probe_step(struct shard *s)
{
	if (!s->want_probe || !shard_idle(s))
		return;
	s->want_probe = false;
	if (s->ready && s->stalled_until_ms == 0 && !s->drain.serial && !has_transactions(s))
		shard_propose_empty(s);
}
