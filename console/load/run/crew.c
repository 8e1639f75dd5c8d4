#include "console/load/run/crew.h"

#include "common/clock.h"
#include "console/load/interval.h"

#include <stdlib.h>
#include <string.h>
#include <time.h>

#define LOOK_MS 10	/* interval at which the end is looked for */
#define SAVE_US 1000000 /* interval at which crew.save is called */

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

void crew_count(struct crew_member *m, struct tally_op *op, uint64_t planned_us, uint64_t now_us)
{
	if (planned_us < m->crew->counted_us)
		return;
	op->latency_us = now_us > planned_us ? now_us - planned_us : 0;
	tally_add(&m->crew->tally, &m->tally, op, now_us);
}

int crew_insist(struct crew_member *m,
		int (*attempt)(struct crew_member *m, void *ctx, struct err *e), void *ctx,
		bool *lost, uint64_t planned_us, struct err *e)
{
	for (;;) {
		struct err why = {0};
		int rc = session_ready(&m->session, &why);
		if (!rc) {
			rc = attempt(m, ctx, &why);
			*lost |= session_is_unknown(rc);
		}
		if (!rc) {
			session_succeeded(&m->session);
			return 0;
		}
		bool again = session_retry(&m->session, rc);
		if (planned_us >= m->crew->counted_us) {
			struct tally_op op = {.status = rc, .again = again};
			tally_add(&m->crew->tally, &m->tally, &op, 0);
			tally_error(&m->crew->tally, rc, slice_str(why.text));
		}
		if (!again) {
			if (e)
				*e = why;
			return rc;
		}
	}
}

/* --- the members --- */

/* Connecting takes a server longer than answering, so it is not measured. Whoever fails now tries
 * again with its first request. */
static void wait_for_go(struct crew_member *m)
{
	struct crew *c = m->crew;
	struct err e = {0};

	(void)session_ready(&m->session, &e);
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
	int rc;

	wait_for_go(m);
	rc = c->work(m, &e);
	pthread_mutex_lock(&c->lock);
	if (rc && !c->why.code && !crew_stops(c) && !(c->o->stopped && c->o->stopped()))
		c->why = e;
	pthread_mutex_unlock(&c->lock);
	if (rc)
		atomic_store(&c->stop, true);
	atomic_store(&c->ended_us, clock_mono_us());
	session_done(&m->session);
	atomic_fetch_sub(&c->running, 1);
	return NULL;
}

static void free_members(struct crew *c)
{
	for (uint32_t i = 0; i < c->members_n; i++) {
		for (uint32_t t = 0; c->members[i].rows && t < c->o->schema->tables_n; t++)
			rows_free(c->members[i].rows[t]);
		free(c->members[i].rows);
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
		tally_caller_init(&m->tally, i);
		session_init(&m->session, o->kind, &o->source, &c->stop, o->stopped, o->patience_ms,
			     o->seed + ((uint64_t)o->worker << 32) + i);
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
static uint32_t start(struct crew *c, struct err *e)
{
	uint32_t n = 0;

	atomic_store(&c->running, c->members_n);
	while (n < c->members_n &&
	       pthread_create(&c->members[n].thread, NULL, member_main, &c->members[n]) == 0)
		n++;
	if (n < c->members_n) {
		atomic_fetch_sub(&c->running, c->members_n - n);
		atomic_store(&c->stop, true);
		err_set(e, ERR_NOMEM, "cannot start a thread for caller %u of %u", n + 1,
			c->members_n);
	}
	let_go(c, n);
	return n;
}

/* --- watching them --- */

struct watch {
	uint64_t saved_us;
	struct report_intervals intervals;
	struct hist all, recent;
};

static void sum(struct crew *c, uint64_t now_us, struct load_counts *ret_counts)
{
	struct load_counts n = {0};

	for (uint32_t i = 0; i < c->members_n; i++)
		tally_sum(&c->members[i].tally, &n);
	n.missed = c->tally.missed;
	n.elapsed_us = now_us > c->counted_us ? now_us - c->counted_us : 0;
	*ret_counts = n;
}

/* What happened between two sums, as the result has it. */
static struct result_counts difference(const struct crew *c, const struct load_counts *before,
				       const struct load_counts *now)
{
	struct result_counts r = {
		.rows = now->rows - before->rows,
		.bytes = now->bytes - before->bytes,
		.ops = now->ok - before->ok,
		.errors = now->failed - before->failed,
		.retries = now->retries - before->retries,
		.not_started = now->missed - before->missed,
	};

	if (c->phase == JOIN_POPULATE) {
		r.batches = now->writes - before->writes;
	} else {
		r.reads = now->reads - before->reads;
		r.updates = now->writes - before->writes;
	}
	return r;
}

static void summarize(struct crew *c, const struct load_counts *now, struct result_phase *phase)
{
	phase->present = true;
	phase->duration_ms = now->elapsed_us / 1000;
	phase->counts = difference(c, &(struct load_counts){0}, now);
	tally_latency(&c->tally, &phase->latency);
}

static void report(struct crew *c, struct watch *w, const struct load_counts *before,
		   const struct load_counts *now, struct result_phase *phase)
{
	struct result_interval i = {.at_ms = (uint32_t)(now->elapsed_us / 1000),
				    .counts = difference(c, before, now)};

	tally_recent(&c->tally, &w->all, &w->recent);
	i.p50_us = (uint32_t)hist_percentile(&w->recent, 50);
	i.p99_us = (uint32_t)hist_percentile(&w->recent, 99);
	i.max_us = (uint32_t)w->recent.max;
	result_phase_interval(phase, &i);
	if (c->join)
		join_interval(c->join, c->phase, &i, &w->recent);
	if (c->phase == JOIN_POPULATE)
		report_fill_interval(c->o->log, before, now, &w->recent, c->rows_n);
	else
		report_interval(c->o->log, before, now, &w->recent);
}

static void save(struct crew *c, struct watch *w, const struct load_counts *now,
		 struct result_phase *phase)
{
	if (!c->save || now->elapsed_us < w->saved_us + SAVE_US)
		return;
	summarize(c, now, phase);
	c->save(c, phase);
	w->saved_us = now->elapsed_us;
}

static void watch(struct crew *c, struct watch *w, struct result_phase *phase)
{
	struct load_counts before, now;
	bool ended = false;

	while (!ended) {
		uint64_t now_us;
		nanosleep(&(struct timespec){.tv_nsec = LOOK_MS * 1000000}, NULL);
		ended = atomic_load(&c->running) == 0;
		now_us = ended ? atomic_load(&c->ended_us) : clock_mono_us();
		if (c->o->stopped && c->o->stopped())
			atomic_store(&c->stop, true);
		sum(c, now_us, &now);
		if (report_interval_over(&w->intervals, &now, ended, &before))
			report(c, w, &before, &now, phase);
		save(c, w, &now, phase);
	}
}

static void add_errors(struct crew *c, struct result *r)
{
	struct load_error errors[LOAD_ERRORS_MAX];
	size_t n = tally_errors(&c->tally, errors);

	for (size_t i = 0; i < n; i++)
		result_error_add(r, err_name(errors[i].code), errors[i].count, errors[i].text);
}

static void conclude(struct crew *c, struct result *r, struct result_phase *phase)
{
	struct load_counts now;

	uint64_t ended_us = atomic_load(&c->ended_us);

	pace_skip(&c->pace, c->counted_us);
	pace_abandon(&c->pace, c->ends_us, ended_us, tally_missed, &c->tally);
	sum(c, ended_us, &now);
	summarize(c, &now, phase);
	add_errors(c, r);
}

int crew_run(struct crew *c, struct result *r, struct result_phase *phase, struct err *e)
{
	struct watch *w = calloc(1, sizeof *w);
	uint32_t started = 0;
	int rc = w ? make_members(c, e) : err_set(e, ERR_NOMEM, "no memory for the callers");

	if (!rc) {
		tally_init(&c->tally);
		pthread_mutex_init(&c->lock, NULL);
		pthread_cond_init(&c->go, NULL);
		report_intervals_init(&w->intervals, c->o->interval_ms);
		started = start(c, &c->why);
		watch(c, w, phase);
		for (uint32_t i = 0; i < started; i++)
			pthread_join(c->members[i].thread, NULL);
		conclude(c, r, phase);
		if (c->why.code) {
			rc = c->why.code;
			if (e)
				*e = c->why;
		} else if (c->o->stopped && c->o->stopped()) {
			rc = err_set(e, ERR_CLOSED, "interrupted by a signal");
		}
		pthread_cond_destroy(&c->go);
		pthread_mutex_destroy(&c->lock);
		tally_done(&c->tally);
	}
	if (c->members)
		free_members(c);
	free(w);
	return rc;
}
