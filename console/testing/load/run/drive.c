#include "console/testing/load/run/drive.h"

#include "common/clock.h"

#include <stdlib.h>
#include <sys/prctl.h>
#include <time.h>

#define SLEEP_US 100000	     /* longest sleep before looking whether the run has ended */
#define GRACE_US_MAX 1000000 /* for late operations, after the duration; at most a tenth of it */

struct driving {
	struct crew crew; /* must be first: a member's crew is cast to this struct */
	const struct drive *drive;
	double rate; /* of this worker */
	uint64_t warm_up_ms, duration_ms;
	uint64_t last_start_us;
	struct result_phase measured; /* in the newest stage */
};

/* Waits for the next time slot. Returns false if the run ends before. */
static bool wait_turn(struct driving *g, uint64_t *planned_us, uint64_t *now_us)
{
	struct crew *c = &g->crew;

	*planned_us = *now_us;
	if (crew_stops(c) || *now_us >= g->last_start_us)
		return false;
	if (pace_limits(&c->pace))
		*planned_us = pace_take(&c->pace);
	while (*planned_us < c->counted_us && *now_us >= c->counted_us) {
		pace_skip(&c->pace, c->counted_us);
		*planned_us = pace_take(&c->pace);
	}
	if (*planned_us >= c->ends_us)
		return false;
	while (*planned_us > *now_us && !crew_stops(c)) {
		uint64_t us = *planned_us - *now_us;
		us = us < SLEEP_US ? us : SLEEP_US;
		nanosleep(&(struct timespec){.tv_nsec = (long)us * 1000}, NULL);
		*now_us = clock_mono_us();
	}
	return *planned_us <= *now_us;
}

static int work(struct crew_member *m, struct err *e)
{
	struct driving *g = (struct driving *)m->crew;
	uint64_t now_us = clock_mono_us(), planned_us;
	int rc = 0;

	/* By default a sleep may end 50 µs late, which would count as latency. */
	prctl(PR_SET_TIMERSLACK, 1000);
	while (!rc && wait_turn(g, &planned_us, &now_us))
		rc = g->drive->operate(m, planned_us, &now_us, e);
	return rc;
}

static void begin(struct crew *c, uint64_t now_us)
{
	struct driving *g = (struct driving *)c;
	uint64_t grace_us = g->duration_ms * 100;
	/* The workers' slots alternate, or all would send at the same instant. */
	double shift_us = g->rate > 0 ? 1e6 / g->rate * (c->o->worker - 1) / c->o->workers : 0;

	c->counted_us = now_us + g->warm_up_ms * 1000;
	c->ends_us = c->counted_us + g->duration_ms * 1000;
	g->last_start_us = c->ends_us + (grace_us < GRACE_US_MAX ? grace_us : GRACE_US_MAX);
	pace_start(&c->pace, g->rate, now_us + (uint64_t)shift_us);
}

static void save(struct crew *c, const struct result_phase *so_far)
{
	partial_save(((struct driving *)c)->drive->partial, so_far);
}

static int run_once(struct driving *g, struct result *r, struct err *e)
{
	uint64_t spent_ms = partial_mixed_ms(g->drive->partial);

	if (spent_ms >= g->duration_ms) {
		r->mixed.present = true;
		return 0;
	}
	g->duration_ms -= spent_ms;
	if (spent_ms)
		g->warm_up_ms = 0;
	return crew_round(&g->crew, r, &r->mixed, e);
}

/* Adds the stage that has ended to the list, with what the other workers have measured. */
static int share(struct driving *g, double rate, struct result_stages *s, uint32_t *ret_workers,
		 struct err *e)
{
	const struct result_phase *measured = g->measured.present ? &g->measured : NULL;

	if (g->drive->join)
		return join_stage(g->drive->join, rate, measured, s, ret_workers, e);
	if (measured)
		s->items[s->n++] = result_phase_stage(measured, rate);
	*ret_workers = 1;
	return 0;
}

static int run_stages(struct driving *g, struct result *r, struct err *e)
{
	const struct worker_options *o = g->drive->options;
	struct result_stages *s = &r->mixed.stages;
	uint32_t workers;
	double rate = 0;
	char text[200];
	int rc;

	r->mixed.present = true;
	while (!(rc = share(g, rate, s, &workers, e))) {
		if (s->n) {
			stages_describe_last(s, text, sizeof text);
			fprintf(o->log, "Finished %s\n", text);
		}
		if (!stages_next(&o->mix.stages, s, &rate))
			break;
		if (workers != o->workers)
			return err_set(e, ERR_UNREACHABLE,
				       "only %u of %u workers are left, too few to reach the rates "
				       "of the remaining stages",
				       workers, o->workers);
		result_phase_done(&g->measured);
		g->rate = rate / o->workers;
		g->crew.offset_ms = (uint32_t)r->mixed.duration_ms;
		rc = crew_round(&g->crew, r, &g->measured, e);
		result_phase_append(&r->mixed, &g->measured);
		if (rc)
			break;
		partial_save(g->drive->partial, NULL);
	}
	return rc;
}

int drive_run(const struct drive *d, struct result *r, struct err *e)
{
	const struct worker_options *o = d->options;
	struct driving *g = calloc(1, sizeof *g);
	int rc;

	if (!g)
		return err_set(e, ERR_NOMEM, "no memory for the mixed phase");
	g->drive = d;
	g->rate = o->mix.rate;
	g->warm_up_ms = o->mix.warm_up_ms;
	g->duration_ms = o->mix.duration_ms;
	g->crew = (struct crew){
		.o = o,
		.join = d->join,
		.phase = JOIN_MIXED,
		.source = d->source,
		.kinds = d->kinds,
		.kinds_n = d->kinds_n,
		.at_most_once = d->at_most_once,
		.prepare = d->prepare,
		.begin = begin,
		.work = work,
		.save = save,
		.ctx = d->ctx,
		.members_n = o->concurrency,
	};
	rc = crew_open(&g->crew, e);
	if (!rc)
		rc = stages_planned(&o->mix.stages) ? run_stages(g, r, e) : run_once(g, r, e);
	crew_close(&g->crew);
	result_phase_done(&g->measured);
	free(g);
	return rc;
}
