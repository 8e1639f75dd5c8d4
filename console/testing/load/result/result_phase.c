#include "console/testing/load/result/result_phase.h"

#include "common/array.h"

#include <stdio.h>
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

/* --- intervals --- */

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
	else
		i->p50_us = greater(i->p50_us, from->p50_us);
	i->p99_us = greater(i->p99_us, from->p99_us);
	i->max_us = greater(i->max_us, from->max_us);
	i->silent_ms = greater(i->silent_ms, from->silent_ms);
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

void result_phase_extend(struct result_phase *p, const struct result_interval *i)
{
	if (p->intervals_n == 0) {
		result_phase_interval(p, i);
		return;
	}
	interval_add(&p->intervals[p->intervals_n - 1], i);
	p->intervals[p->intervals_n - 1].at_ms = i->at_ms;
}

bool result_interval_measured(const struct result_interval *i)
{
	return i->counts.ops || i->max_us;
}

uint32_t result_interval_width_ms(const struct result_phase *p, size_t i)
{
	uint32_t from_ms = i ? p->intervals[i - 1].at_ms : 0, to_ms = p->intervals[i].at_ms;

	return to_ms > from_ms ? to_ms - from_ms : 0;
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

static void append_intervals(struct result_phase *to, const struct result_phase *from,
			     uint32_t offset_ms)
{
	for (size_t i = 0; i < from->intervals_n; i++) {
		struct result_interval v = from->intervals[i];
		v.at_ms += offset_ms;
		result_phase_interval(to, &v);
	}
}

static void add_intervals(struct result_phase *p, const struct result_phase *from)
{
	struct result_phase own = {.intervals = p->intervals, .intervals_n = p->intervals_n};
	bool wider = !p->intervals_n || width_ms(from) > width_ms(p);
	const struct result_phase *base = wider ? from : &own, *other = wider ? &own : from;
	uint32_t begin_ms = 0;

	/* The wider intervals are the base: they could not be divided among narrower ones. */
	p->intervals = NULL;
	p->intervals_n = 0;
	append_intervals(p, base, 0);
	for (size_t i = 0; i < other->intervals_n; i++) {
		place(p, &other->intervals[i], begin_ms);
		begin_ms = other->intervals[i].at_ms;
	}
	free(own.intervals);
}

/* --- kinds, events and stages --- */

struct result_kind *result_phase_kind(struct result_phase *p, const char *name)
{
	for (size_t i = 0; i < p->kinds_n; i++) {
		if (strcmp(p->kinds[i].name, name) == 0)
			return &p->kinds[i];
	}
	if (p->kinds_n == RESULT_KINDS_MAX || !ARRAY_GROW(p->kinds, p->kinds_n))
		return NULL;
	struct result_kind *k = memset(&p->kinds[p->kinds_n++], 0, sizeof *k);
	snprintf(k->name, sizeof k->name, "%s", name);
	return k;
}

void result_phase_of_kind(const struct result_phase *p, size_t kind, struct result_phase *ret_phase)
{
	*ret_phase = (struct result_phase){.present = true,
					   .duration_ms = p->duration_ms,
					   .counts = p->kinds[kind].counts,
					   .latency = p->kinds[kind].latency};
}

static void remove_event(struct result_phase *p, size_t i)
{
	memmove(&p->events[i], &p->events[i + 1], (--p->events_n - i) * sizeof p->events[0]);
}

/* Ranks events for a full list: longer outages rank higher, and restarts (few) highest. */
static uint64_t importance(const struct result_event *v)
{
	return v->type == RESULT_RESTART ? UINT64_MAX : v->to_ms - v->from_ms;
}

void result_phase_event(struct result_phase *p, struct result_event event)
{
	size_t at = 0;

	for (size_t i = p->events_n; event.type == RESULT_OUTAGE && i-- > 0;) {
		const struct result_event *v = &p->events[i];
		if (v->type != RESULT_OUTAGE || v->to_ms < event.from_ms ||
		    v->from_ms > event.to_ms)
			continue;
		event.from_ms = v->from_ms < event.from_ms ? v->from_ms : event.from_ms;
		event.to_ms = greater(v->to_ms, event.to_ms);
		event.worker = v->worker == event.worker ? v->worker : 0;
		remove_event(p, i);
	}
	if (p->events_n == RESULT_EVENTS_MAX) {
		size_t least = 0;
		for (size_t i = 1; i < p->events_n; i++) {
			if (importance(&p->events[i]) < importance(&p->events[least]))
				least = i;
		}
		p->events_omitted++;
		if (importance(&event) <= importance(&p->events[least]))
			return;
		remove_event(p, least);
	}
	while (at < p->events_n && p->events[at].from_ms <= event.from_ms)
		at++;
	memmove(&p->events[at + 1], &p->events[at], (p->events_n++ - at) * sizeof event);
	p->events[at] = event;
}

struct result_stage result_phase_stage(const struct result_phase *p, double rate)
{
	const struct hist *h = &p->latency;

	return (struct result_stage){
		.rate = rate,
		.duration_ms = p->duration_ms,
		.counts = p->counts,
		.latency_us = {hist_percentile(h, 50), hist_percentile(h, 90),
			       hist_percentile(h, 99), hist_percentile(h, 99.9), h->max,
			       (uint64_t)(hist_mean(h) + 0.5)},
	};
}

/* --- whole phases --- */

static void add_totals(struct result_phase *p, const struct result_phase *from, uint32_t offset_ms)
{
	p->present = true;
	result_counts_add(&p->counts, &from->counts);
	hist_merge(&p->latency, &from->latency);
	for (size_t i = 0; i < from->kinds_n; i++) {
		struct result_kind *k = result_phase_kind(p, from->kinds[i].name);
		if (k) {
			result_counts_add(&k->counts, &from->kinds[i].counts);
			hist_merge(&k->latency, &from->kinds[i].latency);
		}
	}
	for (size_t i = 0; i < from->events_n; i++) {
		struct result_event v = from->events[i];
		v.from_ms += offset_ms;
		v.to_ms += offset_ms;
		result_phase_event(p, v);
	}
	p->events_omitted += from->events_omitted;
	if (from->stages.n > p->stages.n || from->stages.finished ||
	    (from->stages.n == p->stages.n && !p->stages.bound[0]))
		p->stages = from->stages;
}

void result_phase_add(struct result_phase *p, const struct result_phase *from)
{
	if (!from->present)
		return;
	add_totals(p, from, 0);
	add_intervals(p, from);
	if (from->duration_ms > p->duration_ms)
		p->duration_ms = from->duration_ms;
}

void result_phase_append(struct result_phase *p, const struct result_phase *later)
{
	if (!later->present)
		return;
	add_totals(p, later, (uint32_t)p->duration_ms);
	append_intervals(p, later, (uint32_t)p->duration_ms);
	p->duration_ms += later->duration_ms;
}

void result_phase_done(struct result_phase *p)
{
	free(p->intervals);
	free(p->kinds);
	*p = (struct result_phase){0};
}
