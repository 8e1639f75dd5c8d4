#include "console/testing/load/run/crew.h"

#include "common/clock.h"
#include "console/testing/load/run/crew_watch.h"

#include <stdlib.h>
#include <string.h>
#include <time.h>

/* --- what members call --- */

int crew_rows(struct crew_member *m, uint32_t table, struct rows **ret_rows, struct err *e)
{
	const struct worker_options *o = m->crew->o;

	if (!m->rows[table]) {
		struct rows_options ro = {
			.schema = o->schema, .seed = o->seed, .rows_n = o->rows_n};
		int rc = rows_new(&m->rows[table], &ro, table, e);
		if (rc)
			return rc;
	}
	*ret_rows = m->rows[table];
	return 0;
}

static void count_kind(struct crew_member *m, const struct tally_op *op)
{
	struct crew_stripe *s = &m->crew->stripes[m->kind * TALLY_STRIPES + m->tally.stripe];

	pthread_mutex_lock(&s->lock);
	s->counts.ops += !op->status;
	s->counts.errors += op->status != 0;
	s->counts.retries += op->again;
	if (!op->again) {
		s->counts.reads += op->reading;
		s->counts.updates += !op->reading;
		hist_add(&s->latency, op->latency_us);
	}
	pthread_mutex_unlock(&s->lock);
}

void crew_count(struct crew_member *m, struct tally_op *op, uint64_t planned_us, uint64_t now_us)
{
	if (planned_us < m->crew->counted_us)
		return;
	op->latency_us = now_us > planned_us ? now_us - planned_us : 0;
	tally_add(&m->crew->tally, &m->tally, op, now_us);
	if (m->crew->kinds_n)
		count_kind(m, op);
}

/* Returns whether to try again. */
static bool count_failure(struct crew_member *m, int rc, const struct err *why, uint64_t planned_us)
{
	struct crew *c = m->crew;
	uint64_t now_us = clock_mono_us();
	struct tally_op op = {.status = rc, .reading = c->kinds_n && !c->kinds[m->kind].writes};

	if (c->at_most_once && m->prepared && session_is_unknown(rc))
		session_done(&m->session);
	else
		op.again = session_retry(&m->session, rc);
	if (planned_us >= c->counted_us)
		tally_error(&c->tally, rc, slice_str(why->text));
	crew_count(m, &op, planned_us, now_us);
	return op.again;
}

int crew_insist(struct crew_member *m,
		int (*attempt)(struct crew_member *m, void *ctx, struct err *e), void *ctx,
		bool *lost, uint64_t planned_us, struct err *e)
{
	struct err why;
	int rc;

	atomic_store_explicit(&m->waiting, true, memory_order_relaxed);
	do {
		why = (struct err){0};
		rc = session_ready(&m->session, &why);
		if (!rc) {
			rc = attempt(m, ctx, &why);
			*lost |= session_is_unknown(rc);
		}
	} while (rc && count_failure(m, rc, &why, planned_us));
	atomic_store_explicit(&m->waiting, false, memory_order_relaxed);
	if (!rc)
		session_succeeded(&m->session);
	else if (e)
		*e = why;
	return rc;
}

/* --- the members --- */

/* Only the first failure counts, and none that stopping has caused. */
static void fail(struct crew *c, const struct err *e)
{
	pthread_mutex_lock(&c->lock);
	if (!c->why.code && !crew_stops(c) && !(c->o->stopped && c->o->stopped()))
		c->why = *e;
	atomic_store(&c->stop, true);
	pthread_mutex_unlock(&c->lock);
}

/* Connects, then waits for the start, so that no latency includes the slow connecting. A member
 * that fails to connect now tries again with its first request. */
static void wait_for_go(struct crew_member *m)
{
	struct crew *c = m->crew;
	struct err e = {0};
	bool lost = false;

	if (!c->prepare || m->prepared)
		(void)session_ready(&m->session, &e);
	else if (crew_insist(m, c->prepare, NULL, &lost, 0, &e))
		fail(c, &e);
	m->prepared = true;
	atomic_fetch_add(&c->connected, 1);
	pthread_mutex_lock(&c->lock);
	while (!c->gone)
		pthread_cond_wait(&c->go, &c->lock);
	pthread_mutex_unlock(&c->lock);
}

static void *member_main(void *arg)
{
	struct crew_member *m = arg;
	struct crew *c = m->crew;
	struct err e = {0};

	wait_for_go(m);
	if (c->work(m, &e))
		fail(c, &e);
	atomic_store(&c->ended_us, clock_mono_us());
	atomic_fetch_sub(&c->running, 1);
	return NULL;
}

static void free_members(struct crew *c)
{
	for (uint32_t i = 0; i < c->members_n; i++) {
		for (uint32_t t = 0; c->members[i].rows && t < c->o->schema->tables_n; t++)
			rows_free(c->members[i].rows[t]);
		free(c->members[i].rows);
		session_done(&c->members[i].session);
	}
	free(c->members);
}

static int make_members(struct crew *c, struct err *e)
{
	const struct worker_options *o = c->o;

	c->members = calloc(c->members_n, sizeof *c->members);
	if (!c->members)
		return err_set(e, ERR_NOMEM, "no memory for %u callers", c->members_n);
	for (uint32_t i = 0; i < c->members_n; i++) {
		struct crew_member *m = &c->members[i];
		m->crew = c;
		m->id = i;
		session_init(&m->session, c->source ? c->source : o->kind, &o->source, &c->stop,
			     o->stopped, o->patience_ms, o->seed + ((uint64_t)o->worker << 32) + i);
		m->rows = calloc(o->schema->tables_n, sizeof *m->rows);
		if (!m->rows)
			return err_set(e, ERR_NOMEM, "no memory for %u callers", c->members_n);
	}
	return 0;
}

static void let_go(struct crew *c, uint32_t started)
{
	while (atomic_load(&c->connected) < started)
		nanosleep(&(struct timespec){.tv_nsec = 1000000}, NULL);
	uint64_t now_us = clock_mono_us();
	c->counted_us = now_us;
	if (c->begin)
		c->begin(c, now_us);
	pthread_mutex_lock(&c->lock);
	c->gone = true;
	pthread_cond_broadcast(&c->go);
	pthread_mutex_unlock(&c->lock);
}

/* Returns the number of threads that run. */
static uint32_t start(struct crew *c)
{
	struct err e = {0};
	uint32_t n = 0;

	atomic_store(&c->running, c->members_n);
	while (n < c->members_n &&
	       pthread_create(&c->members[n].thread, NULL, member_main, &c->members[n]) == 0)
		n++;
	if (n < c->members_n) {
		atomic_fetch_sub(&c->running, c->members_n - n);
		err_set(&e, ERR_NOMEM, "cannot start a thread for caller %u of %u", n + 1,
			c->members_n);
		fail(c, &e);
	}
	let_go(c, n);
	return n;
}

int crew_open(struct crew *c, struct err *e)
{
	size_t stripes_n = (size_t)c->kinds_n * TALLY_STRIPES;

	tally_init(&c->tally);
	pthread_mutex_init(&c->lock, NULL);
	pthread_cond_init(&c->go, NULL);
	if (stripes_n && !(c->stripes = calloc(stripes_n, sizeof *c->stripes)))
		return err_set(e, ERR_NOMEM, "no memory for %u kinds of operations", c->kinds_n);
	for (size_t i = 0; i < stripes_n; i++)
		pthread_mutex_init(&c->stripes[i].lock, NULL);
	return make_members(c, e);
}

void crew_close(struct crew *c)
{
	if (c->members)
		free_members(c);
	for (size_t i = 0; c->stripes && i < (size_t)c->kinds_n * TALLY_STRIPES; i++)
		pthread_mutex_destroy(&c->stripes[i].lock);
	free(c->stripes);
	pthread_cond_destroy(&c->go);
	pthread_mutex_destroy(&c->lock);
	tally_done(&c->tally);
}

static void reset(struct crew *c)
{
	for (uint32_t i = 0; i < c->members_n; i++)
		tally_caller_init(&c->members[i].tally, i);
	for (size_t i = 0; i < (size_t)c->kinds_n * TALLY_STRIPES; i++) {
		c->stripes[i].counts = (struct result_counts){0};
		if (c->stripes[i].latency.count)
			hist_clear(&c->stripes[i].latency);
	}
	tally_restart(&c->tally, 0);
	c->counted_us = UINT64_MAX;
	c->connected = 0;
	c->gone = false;
}

int crew_round(struct crew *c, struct result *r, struct result_phase *phase, struct err *e)
{
	struct crew_watch *w = crew_watch_new(c, r);
	uint32_t started;

	if (!w)
		return err_set(e, ERR_NOMEM, "no memory for the callers");
	reset(c);
	started = start(c);
	crew_watch_run(w, phase);
	crew_watch_free(w);
	for (uint32_t i = 0; i < started; i++)
		pthread_join(c->members[i].thread, NULL);
	if (c->why.code) {
		if (e)
			*e = c->why;
		return c->why.code;
	}
	if (c->o->stopped && c->o->stopped())
		return err_set(e, ERR_CLOSED, "interrupted by a signal");
	return 0;
}

int crew_run(struct crew *c, struct result *r, struct result_phase *phase, struct err *e)
{
	int rc = crew_open(c, e);

	if (!rc)
		rc = crew_round(c, r, phase, e);
	crew_close(c);
	return rc;
}
