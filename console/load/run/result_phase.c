/* The series of intervals of a phase, and how phases are added (result.h). */
#include "console/load/run/result.h"

#include <stdlib.h>
#include <string.h>

void result_counts_add(struct result_counts *c, const struct result_counts *from)
{
	c->rows += from->rows;
	c->batches += from->batches;
	c->bytes += from->bytes;
	c->ops += from->ops;
	c->reads += from->reads;
	c->updates += from->updates;
	c->errors += from->errors;
	c->retries += from->retries;
	c->not_started += from->not_started;
}

static uint32_t greater(uint32_t a, uint32_t b)
{
	return a > b ? a : b;
}

/* Adds what `from` has counted, but leaves the interval's end where it is. */
static void interval_add(struct result_interval *i, const struct result_interval *from)
{
	uint64_t ops = i->counts.ops + from->counts.ops;

	if (ops)
		i->p50_us = (uint32_t)(((double)i->p50_us * (double)i->counts.ops +
					(double)from->p50_us * (double)from->counts.ops) /
				       (double)ops);
	i->p99_us = greater(i->p99_us, from->p99_us);
	i->max_us = greater(i->max_us, from->max_us);
	result_counts_add(&i->counts, &from->counts);
}

static void halve(struct result_phase *p)
{
	size_t n = 0;

	for (size_t i = 0; i < p->intervals_n; i += 2) {
		struct result_interval both = p->intervals[i];
		if (i + 1 < p->intervals_n) {
			interval_add(&both, &p->intervals[i + 1]);
			both.at_ms = p->intervals[i + 1].at_ms;
		}
		p->intervals[n++] = both;
	}
	p->intervals_n = n;
}

/* Room for all intervals is made at once, so that only the first one can lack memory. */
void result_phase_interval(struct result_phase *p, const struct result_interval *i)
{
	if (!p->intervals)
		p->intervals = calloc(RESULT_INTERVALS_MAX, sizeof *p->intervals);
	if (!p->intervals)
		return;
	if (p->intervals_n == RESULT_INTERVALS_MAX)
		halve(p);
	p->intervals[p->intervals_n++] = *i;
}

/* Counts what happened in an interval of `from` in the one of `p` that covers its middle. */
static void place(struct result_phase *p, const struct result_interval *v, uint32_t begin_ms)
{
	uint32_t middle_ms = begin_ms + (v->at_ms - begin_ms) / 2;

	for (size_t i = 0; i < p->intervals_n; i++) {
		if (p->intervals[i].at_ms > middle_ms) {
			interval_add(&p->intervals[i], v);
			return;
		}
	}
	result_phase_interval(p, v);
}

static uint32_t width_ms(const struct result_phase *p)
{
	return p->intervals_n ? p->intervals[p->intervals_n - 1].at_ms / (uint32_t)p->intervals_n
			      : 0;
}

/* Makes a series that may grow out of one that was read. */
static void copy_intervals(struct result_phase *to, const struct result_phase *from)
{
	for (size_t i = 0; i < from->intervals_n; i++)
		result_phase_interval(to, &from->intervals[i]);
}

static void add_intervals(struct result_phase *p, const struct result_phase *from)
{
	struct result_phase sum = {0};
	bool wider = width_ms(from) > width_ms(p);
	const struct result_phase *base = wider ? from : p, *other = wider ? p : from;
	uint32_t begin_ms = 0;

	/* The wider intervals are the base: they could not be divided among narrower ones. */
	copy_intervals(&sum, base);
	for (size_t i = 0; i < other->intervals_n; i++) {
		place(&sum, &other->intervals[i], begin_ms);
		begin_ms = other->intervals[i].at_ms;
	}
	free(p->intervals);
	p->intervals = sum.intervals;
	p->intervals_n = sum.intervals_n;
}

void result_phase_add(struct result_phase *p, const struct result_phase *from)
{
	if (!from->present)
		return;
	p->present = true;
	if (from->duration_ms > p->duration_ms)
		p->duration_ms = from->duration_ms;
	result_counts_add(&p->counts, &from->counts);
	hist_merge(&p->latency, &from->latency);
	add_intervals(p, from);
}

void result_phase_done(struct result_phase *p)
{
	free(p->intervals);
	p->intervals = NULL;
	p->intervals_n = 0;
}
