#include "console/testing/load/run/crew_watch.h"

#include "common/clock.h"
#include "console/testing/load/interval.h"
#include "console/testing/load/result/outages.h"

#include <stdlib.h>
#include <time.h>

#define LOOK_MS 10	/* interval at which the members are looked at */
#define SAVE_US 1000000 /* interval at which crew.save is called */

struct crew_watch {
	struct crew *crew;
	struct result *result;
	struct result_phase round;
	struct report_intervals intervals;
	struct outages outages;
	struct hist all, recent;
	uint64_t saved_us;
	uint64_t failed;	       /* at the last look */
	double owed[RESULT_KINDS_MAX]; /* credit of each kind in count_missed's weighted choice */
};

struct crew_watch *crew_watch_new(struct crew *c, struct result *r)
{
	struct crew_watch *w = calloc(1, sizeof *w);

	if (!w)
		return NULL;
	w->crew = c;
	w->result = r;
	report_intervals_init(&w->intervals, c->o->interval_ms);
	return w;
}

void crew_watch_free(struct crew_watch *w)
{
	result_phase_done(&w->round);
	free(w);
}

static void look(struct crew_watch *w, uint64_t now_us, struct load_counts *ret_counts)
{
	struct crew *c = w->crew;
	struct load_counts n = {.missed = c->tally.missed};
	uint32_t waiting = 0;

	for (uint32_t i = 0; i < c->members_n; i++) {
		tally_sum(&c->members[i].tally, &n);
		waiting += atomic_load_explicit(&c->members[i].waiting, memory_order_relaxed);
	}
	n.elapsed_us = now_us > c->counted_us ? now_us - c->counted_us : 0;
	/* A time slot that became due within the last LOOK_MS does not count as backlog. */
	uint64_t due_us = now_us - LOOK_MS * 1000;
	n.behind = pace_behind(&c->pace, due_us < c->ends_us ? due_us : c->ends_us);
	/* Requests that fail at once may never be seen waiting. */
	if (n.elapsed_us)
		outages_look(&w->outages, n.elapsed_us, n.ok,
			     waiting ? waiting : n.failed > w->failed);
	w->failed = n.failed;
	n.silent_us = outages_silent_us(&w->outages);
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

static void sum_kind(struct crew *c, uint32_t kind, struct result_kind *k)
{
	k->counts = (struct result_counts){0};
	hist_clear(&k->latency);
	for (unsigned i = 0; i < TALLY_STRIPES; i++) {
		struct crew_stripe *s = &c->stripes[kind * TALLY_STRIPES + i];
		pthread_mutex_lock(&s->lock);
		result_counts_add(&k->counts, &s->counts);
		hist_merge(&k->latency, &s->latency);
		pthread_mutex_unlock(&s->lock);
	}
}

static void summarize(struct crew_watch *w, const struct load_counts *now)
{
	struct crew *c = w->crew;
	struct result_phase *p = &w->round;
	struct load_error errors[LOAD_ERRORS_MAX];
	size_t errors_n = tally_take_errors(&c->tally, errors);

	p->present = true;
	p->duration_ms = now->elapsed_us / 1000;
	p->counts = difference(c, &(struct load_counts){0}, now);
	tally_latency(&c->tally, &p->latency);
	for (uint32_t i = 0; i < c->kinds_n; i++) {
		struct result_kind *k = result_phase_kind(p, c->kinds[i].name);
		if (k)
			sum_kind(c, i, k);
	}
	p->events_n = p->events_omitted = 0;
	outages_put(&w->outages, c->o->worker, p);
	for (size_t i = 0; i < errors_n; i++)
		result_error_add(w->result, err_name(errors[i].code), errors[i].count,
				 errors[i].text);
}

static uint32_t at_most_32(uint64_t n)
{
	return n < UINT32_MAX ? (uint32_t)n : UINT32_MAX;
}

/* `whole`: it is long enough to be an interval of its own. */
static void report(struct crew_watch *w, const struct load_counts *before,
		   const struct load_counts *now, bool whole)
{
	struct crew *c = w->crew;
	struct result_interval i = {.at_ms = at_most_32(now->elapsed_us / 1000),
				    .counts = difference(c, before, now),
				    .silent_ms = at_most_32(now->silent_us / 1000)};

	tally_recent(&c->tally, &w->all, &w->recent);
	i.p50_us = at_most_32(hist_percentile(&w->recent, 50));
	i.p99_us = at_most_32(hist_percentile(&w->recent, 99));
	i.max_us = at_most_32(w->recent.max);
	if (!whole) {
		result_phase_extend(&w->round, &i);
		return;
	}
	result_phase_interval(&w->round, &i);
	i.at_ms += c->offset_ms;
	if (c->join)
		join_interval(c->join, c->phase, &i, &w->recent);
	if (c->phase == JOIN_POPULATE)
		report_fill_interval(c->o->log, before, now, &w->recent, c->rows_n);
	else
		report_interval(c->o->log, before, now, &w->recent);
}

/* An operation that was never started was never chosen either, so the kinds share such operations
 * by their weights. */
static void count_missed(void *ctx, uint64_t waited_us, uint64_t n)
{
	struct crew_watch *w = ctx;
	struct crew *c = w->crew;
	double weights = 0;
	uint32_t kind = 0;

	tally_missed(&c->tally, waited_us, n);
	for (uint32_t i = 0; i < c->kinds_n; i++) {
		weights += c->kinds[i].weight;
		w->owed[i] += c->kinds[i].weight * (double)n;
		if (w->owed[i] > w->owed[kind])
			kind = i;
	}
	w->owed[kind] -= weights * (double)n;
	c->stripes[kind * TALLY_STRIPES].counts.not_started += n;
	hist_add_many(&c->stripes[kind * TALLY_STRIPES].latency, waited_us, n);
}

static void conclude(struct crew_watch *w)
{
	struct crew *c = w->crew;
	struct load_counts before = w->intervals.before, now;
	uint64_t ended_us = atomic_load(&c->ended_us);

	/* At a low rate the last operation ends well before the duration does. */
	if (!crew_stops(c) && ended_us < c->ends_us)
		ended_us = c->ends_us;
	if (ended_us < c->counted_us + before.elapsed_us)
		ended_us = c->counted_us + before.elapsed_us;
	pace_skip(&c->pace, c->counted_us);
	pace_abandon(&c->pace, c->ends_us, ended_us, count_missed, w);
	look(w, ended_us, &now);
	bool whole = now.elapsed_us - before.elapsed_us > w->intervals.every_us / 10;
	if (whole || w->round.intervals_n)
		report(w, &before, &now, whole);
	summarize(w, &now);
}

void crew_watch_run(struct crew_watch *w, struct result_phase *phase)
{
	struct crew *c = w->crew;
	struct load_counts before, now;

	for (;;) {
		nanosleep(&(struct timespec){.tv_nsec = LOOK_MS * 1000000}, NULL);
		if (atomic_load(&c->running) == 0)
			break;
		if (c->o->stopped && c->o->stopped())
			atomic_store(&c->stop, true);
		look(w, clock_mono_us(), &now);
		if (report_interval_over(&w->intervals, &now, false, &before))
			report(w, &before, &now, true);
		if (c->save && now.elapsed_us >= w->saved_us + SAVE_US) {
			summarize(w, &now);
			c->save(c, &w->round);
			w->saved_us = now.elapsed_us;
		}
	}
	conclude(w);
	result_phase_append(phase, &w->round);
}
