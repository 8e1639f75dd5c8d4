/* Decides when SQLite commits. Readers see only what SQLite has committed (store.h).
 *
 * It commits as soon as there are changes that consensus has committed, and then pauses, since each
 * commit writes every changed page, and on a leader has to wait until no batch is in progress. So
 * on an idle node readers do not wait, on a busy one they wait a few milliseconds, and neither many
 * readers nor a slow disk or network take more than half of the time from writers. (A longer pause
 * would make the next commit more expensive, and thereby the pause after it longer still: one delay
 * would have effects for ten times as long.)
 *
 * If there were no reads for a while, a busy store commits only every flush_ms, so that a page that
 * changes often is written once. The first read then waits for the next commit, which starts at
 * once. So if very many pages have changed, it commits each second. Changes that are not committed,
 * as those of an open transaction, also wait for flush_ms.
 */
#include "agent/executor/executor_state.h"

#include "common/clock.h"
#include "common/mark.h"

/* Minimum time between flushes while there are reads; a flush's duration if that is longer. */
#define PAUSE_US 4000u
#define READERS_US 1000000u /* after a read, more are expected for this long */
#define HEAVY_US 1000000u   /* between commits of very many pages */
#define BEHIND_US 10000u    /* how long committed changes may stay invisible */

void executor_flush_now(struct executor *s)
{
	uint64_t now = clock_mono_us();
	struct err e;

	if (s->held_us == 0)
		s->held_us = now;
	if (!executor_idle(s) && !s->taken_back) {
		MARK(flush_waits_for_consensus);
		s->want_flush = true;
		return;
	}
	strand_pass_on();
	int rc = store_flush(s->store, 0, &e);
	if (rc < 0 && rc != ERR_BUSY)
		executor_store_failed(s, &e);
	s->want_flush = rc == ERR_BUSY;
	if (s->want_flush)
		return;
	s->flushed_us = clock_mono_us();
	s->costs_us[1] = s->costs_us[0];
	s->costs_us[0] = s->flushed_us - s->held_us;
	s->held_us = 0;
	if (rc == 0) {
		s->unflushed_us = s->unflushed_bytes = 0;
		atomic_store(&s->flushed_shown, s->applied);
	}
}

bool executor_read_comes(struct executor *s, uint64_t now_us)
{
	uint64_t since_us = atomic_load_explicit(&s->unflushed_us, memory_order_relaxed);

	if (atomic_load_explicit(&s->read_us, memory_order_relaxed) < now_us)
		atomic_store_explicit(&s->read_us, now_us, memory_order_relaxed);
	return since_us != 0 && since_us + BEHIND_US < now_us;
}

/* Estimates a flush's duration as the shorter of the last two, since any one may be an outlier. */
static uint64_t cost_us(const struct executor *s)
{
	return s->costs_us[0] < s->costs_us[1] ? s->costs_us[0] : s->costs_us[1];
}

static uint64_t lazy_us(const struct executor *s, const struct store_pending *p)
{
	uint64_t us = p->urgent ? 0 : (uint64_t)s->all->conf->flush_ms * 1000;

	/* Unflushed changes hold back the log and the WAL, and need space that is not counted. */
	if (s->all->budget.scarce && us > DISK_BUDGET_STEP_MS * 1000)
		return DISK_BUDGET_STEP_MS * 1000;
	return p->heavy && us > HEAVY_US ? HEAVY_US : us;
}

static uint64_t due_us(const struct executor *s, const struct store_pending *p)
{
	uint64_t pause_us = cost_us(s);

	if (s->reads_wait)
		return s->flushed_us + cost_us(s);
	if (atomic_load(&s->read_us) + READERS_US < clock_mono_us())
		return s->flushed_us + lazy_us(s, p);
	if (pause_us < PAUSE_US)
		pause_us = PAUSE_US;
	uint64_t due = s->flushed_us + pause_us;
	/* Wait a little: there may be a moment without batches in progress, and then nothing is
	 * delayed. */
	if (!executor_idle(s) && due < s->unflushed_us + PAUSE_US)
		due = s->unflushed_us + PAUSE_US;
	return due;
}

uint64_t executor_flush_if_due(struct executor *s)
{
	const struct agent_conf *conf = s->all->conf;
	uint64_t now = clock_mono_us();
	struct store_pending p;

	store_pending(s->store, &p);
	if (p.since_us == 0) {
		s->want_flush = false;
		s->unflushed_us = s->held_us = 0;
		atomic_store(&s->flushed_shown, s->applied);
		return UINT64_MAX;
	}
	/* The disk is full: try again when the executor continues. */
	if (s->stalled_until_ms != 0)
		return UINT64_MAX;
	uint64_t due = p.since_us + lazy_us(s, &p);
	if ((s->unflushed_us != 0 || s->reads_wait) && due_us(s, &p) < due)
		due = due_us(s, &p);
	/* A flush would take the writer connection from the large transaction that has the turn. */
	if (due < s->turn.until_us)
		due = s->turn.until_us;
	if (!s->want_flush && p.rows < conf->flush_rows && now < due)
		return due;
	executor_flush_now(s);
	return UINT64_MAX;
}
