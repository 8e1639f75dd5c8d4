#include "console/testing/load/run/roll.h"

#include "common/clock.h"
#include "console/testing/load/result/stages.h"

#include <assert.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define NEWS_MAX (sizeof((struct roll *)0)->news / sizeof((struct roll *)0)->news[0])

const char *const join_phase_names[ROLL_PHASES] = {"populate", "mixed"};

int roll_init(struct roll *r, uint32_t workers_n, uint32_t missing_after_ms, uint64_t now_ms,
	      struct err *e)
{
	char name[64];

	if (workers_n == 0 || workers_n > COORDINATOR_WORKERS_MAX)
		return err_set(e, ERR_INVALID, "a load test must have 1 to %d workers, not %u",
			       COORDINATOR_WORKERS_MAX, workers_n);
	*r = (struct roll){.workers_n = workers_n, .missing_after_ms = missing_after_ms};
	r->aggregate = aggregate_new();
	r->workers = calloc(workers_n, sizeof *r->workers);
	if (!r->aggregate || !r->workers) {
		roll_done(r);
		return err_set(e, ERR_NOMEM, "no memory for %u workers", workers_n);
	}
	for (uint32_t i = 0; i < workers_n; i++) {
		snprintf(name, sizeof name, "worker-%u", i + 1);
		aggregate_worker(r->aggregate, name);
		r->workers[i].since_ms = now_ms;
	}
	return 0;
}

void roll_done(struct roll *r)
{
	for (uint32_t i = 0; r->workers && i < r->workers_n; i++)
		result_free(r->workers[i].live);
	result_phase_done(&r->stage_sum);
	free(r->workers);
	aggregate_free(r->aggregate);
	*r = (struct roll){0};
}

void roll_tell(struct roll *r, const char *fmt, ...)
{
	va_list ap;

	va_start(ap, fmt);
	vsnprintf(r->news[r->news_n++ % NEWS_MAX], COORDINATOR_TEXT_MAX, fmt, ap);
	va_end(ap);
	if (r->news_n - r->news_reported > NEWS_MAX)
		r->news_reported = r->news_n - NEWS_MAX;
}

bool roll_news(struct roll *r, char ret_text[COORDINATOR_TEXT_MAX])
{
	if (r->news_reported == r->news_n)
		return false;
	memcpy(ret_text, r->news[r->news_reported++ % NEWS_MAX], COORDINATOR_TEXT_MAX);
	return true;
}

/* Indexing is safe: all workers were added to the aggregate in order, and none is added later. */
static struct aggregate_worker *entry(const struct roll *r, uint32_t worker)
{
	assert(worker < r->workers_n);
	return &r->aggregate->workers[worker];
}

static bool under_way(const struct roll *r, uint32_t worker)
{
	enum aggregate_state state = entry(r, worker)->state;

	return state == WORKER_AWAITED || state == WORKER_RUNNING;
}

int roll_come(struct roll *r, const char *name, uint64_t now_ms, uint32_t *ret_worker,
	      struct err *e)
{
	uint32_t number = worker_number(name);

	if (number == 0 || number > r->workers_n)
		return err_set(e, ERR_REFUSED,
			       "'%.64s' does not belong to this load test: its workers are "
			       "worker-1 to worker-%u",
			       name, r->workers_n);
	struct roll_worker *w = &r->workers[number - 1];
	struct aggregate_worker *a = entry(r, number - 1);
	if (a->state == WORKER_MISSING || (a->state == WORKER_RUNNING && !w->present))
		roll_tell(r, "%s has reconnected", a->name);
	/* A worker that had ended and reconnects, such as a restarted container, keeps its state
	 * until it sends a newer result. */
	if (a->state == WORKER_AWAITED || a->state == WORKER_MISSING)
		a->state = WORKER_RUNNING;
	a->why[0] = 0;
	w->present = true;
	w->since_ms = now_ms;
	*ret_worker = number - 1;
	return 0;
}

void roll_go(struct roll *r, uint32_t worker, uint64_t now_ms)
{
	struct roll_worker *w = &r->workers[worker];

	w->present = w->between_stages = false;
	w->since_ms = now_ms;
	for (int i = 0; i < ROLL_PHASES; i++)
		w->ready[i] = w->ready[i] && r->begun[i];
	if (under_way(r, worker))
		roll_tell(r, "%s has disconnected; waiting for it", entry(r, worker)->name);
}

void roll_give_up(struct roll *r, uint32_t worker, const char *why)
{
	struct aggregate_worker *a = entry(r, worker);

	if (!under_way(r, worker))
		return;
	a->state = WORKER_FAILED;
	snprintf(a->why, sizeof a->why, "%s", why);
}

bool roll_ready(struct roll *r, uint32_t worker, enum join_phase phase, uint64_t now_ms)
{
	struct roll_worker *w = &r->workers[worker];

	w->ready[phase] = true;
	w->offset_ms[phase] = r->begun[phase] ? (uint32_t)(now_ms - r->begun_ms[phase]) : 0;
	return r->begun[phase];
}

static void add_report(struct result_phase *p, const struct result_phase *from, uint32_t offset_ms)
{
	if (!from->present)
		return;
	p->present = true;
	result_counts_add(&p->counts, &from->counts);
	hist_merge(&p->latency, &from->latency);
	for (size_t i = 0; i < from->intervals_n; i++) {
		struct result_interval v = from->intervals[i];
		v.at_ms += offset_ms;
		if (v.at_ms > p->duration_ms)
			p->duration_ms = v.at_ms;
		result_phase_interval(p, &v);
	}
}

void roll_report(struct roll *r, uint32_t worker, const struct result *report)
{
	struct roll_worker *w = &r->workers[worker];

	if (!under_way(r, worker))
		return;
	if (!w->live) {
		w->live = calloc(1, sizeof *w->live);
		if (!w->live)
			return;
		w->live->started_ms = clock_wall_us() / 1000;
		snprintf(w->live->worker, sizeof w->live->worker, "%s", entry(r, worker)->name);
		snprintf(w->live->host, sizeof w->live->host, "%s", report->host);
	}
	add_report(&w->live->populate, &report->populate, w->offset_ms[JOIN_POPULATE]);
	add_report(&w->live->mixed, &report->mixed, w->offset_ms[JOIN_MIXED]);
	w->live->completed_ms = clock_wall_us() / 1000;
}

int roll_result(struct roll *r, uint32_t worker, struct result *take_result, struct err *e)
{
	struct aggregate_worker *a = entry(r, worker);

	if (strcmp(take_result->worker, a->name) != 0) {
		err_set(e, ERR_REFUSED, "%s sent the result of '%s'", a->name, take_result->worker);
		result_free(take_result);
		return ERR_REFUSED;
	}
	/* It may come twice: by its connection and as a file. */
	if (a->result && a->result->completed_ms >= take_result->completed_ms) {
		result_free(take_result);
		return 0;
	}
	int rc = aggregate_put(r->aggregate, take_result, e);
	if (!rc)
		roll_tell(r, "%s %s%s%.200s", a->name,
			  a->state == WORKER_DONE ? "is done" : "failed", a->why[0] ? ": " : "",
			  a->why);
	return rc;
}

/* Whether there are workers still under way, and all of them are ready for the phase. */
static bool all_ready(const struct roll *r, int phase)
{
	bool one = false;

	for (uint32_t i = 0; i < r->workers_n; i++) {
		if (!under_way(r, i))
			continue;
		if (!r->workers[i].ready[phase])
			return false;
		one = true;
	}
	return one;
}

bool roll_look(struct roll *r, uint64_t now_ms, enum join_phase *ret_phase)
{
	for (uint32_t i = 0; i < r->workers_n; i++) {
		const struct roll_worker *w = &r->workers[i];
		struct aggregate_worker *a = entry(r, i);
		if (!under_way(r, i) || w->present || now_ms - w->since_ms < r->missing_after_ms)
			continue;
		snprintf(a->why, sizeof a->why, "%s for %u s",
			 a->state == WORKER_AWAITED ? "it has not connected"
						    : "it has not reconnected",
			 r->missing_after_ms / 1000);
		a->state = WORKER_MISSING;
		roll_tell(r, "%s is missing: %s; the others continue", a->name, a->why);
	}
	for (int i = 0; i < ROLL_PHASES; i++) {
		if (r->begun[i] || !all_ready(r, i))
			continue;
		r->begun[i] = true;
		r->begun_ms[i] = now_ms;
		*ret_phase = (enum join_phase)i;
		return true;
	}
	return false;
}

void roll_stage(struct roll *r, uint32_t worker, uint32_t round, double rate,
		const struct result_phase *measured)
{
	struct roll_worker *w = &r->workers[worker];

	w->between_stages = true;
	if (!measured || round != r->round || w->measured_round == round)
		return;
	w->measured_round = round;
	r->stage_rate = rate;
	r->stage_workers++;
	result_phase_add(&r->stage_sum, measured);
}

uint32_t roll_next_stage(struct roll *r)
{
	char text[200];
	uint32_t n = 0;

	for (uint32_t i = 0; i < r->workers_n; i++) {
		if (under_way(r, i) && !r->workers[i].between_stages)
			return 0;
		n += under_way(r, i);
	}
	if (n == 0)
		return 0;
	if (r->stage_workers == r->workers_n && r->stages.n < RESULT_STAGES_MAX) {
		r->stages.items[r->stages.n++] = result_phase_stage(&r->stage_sum, r->stage_rate);
		stages_describe_last(&r->stages, text, sizeof text);
		roll_tell(r, "%s", text);
	} else if (r->stage_workers) {
		roll_tell(r, "stage %zu does not count: a worker did not complete it",
			  r->stages.n + 1);
	}
	for (uint32_t i = 0; i < r->workers_n; i++)
		r->workers[i].between_stages = false;
	result_phase_done(&r->stage_sum);
	r->stage_workers = 0;
	r->round++;
	return n;
}

bool roll_ended(const struct roll *r)
{
	for (uint32_t i = 0; i < r->workers_n; i++) {
		if (under_way(r, i))
			return false;
	}
	return true;
}

struct aggregate *roll_copy(const struct roll *r)
{
	struct aggregate *a = aggregate_new();

	for (uint32_t i = 0; a && i < r->workers_n; i++) {
		const struct aggregate_worker *from = entry(r, i);
		const struct result *result = from->result ? from->result : r->workers[i].live;
		struct aggregate_worker *to = aggregate_worker(a, from->name);
		*to = *from;
		to->result = result ? result_copy(result) : NULL;
		if (result && !to->result) {
			aggregate_free(a);
			return NULL;
		}
	}
	if (a)
		aggregate_add_up(a);
	return a;
}
