#include "console/testing/load/run/watch.h"

#include "common/clock.h"
#include "console/text/output.h"
#include "console/text/progress.h"
#include "console/text/text.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* Latencies of what was counted since `before`. Minimum and maximum of that time are not known, so
 * that its percentiles come from the buckets alone. */
static void hist_since(struct hist *h, const struct hist *before, const struct hist *now)
{
	*h = *now;
	for (size_t i = 0; i < HIST_BUCKETS; i++) {
		uint64_t less = before->buckets[i];
		/* Stop at 0: a worker's final result may count less than its reports did. */
		h->buckets[i] -= less < h->buckets[i] ? less : h->buckets[i];
	}
	h->count = 0;
	for (size_t i = 0; i < HIST_BUCKETS; i++)
		h->count += h->buckets[i];
}

static uint64_t more(uint64_t before, uint64_t now)
{
	return now > before ? now - before : 0;
}

/* What the workers have reported of one phase since the line before. */
struct phase_report {
	bool any;
	double rows, reads, updates; /* per second */
	uint32_t silent_ms;	     /* the shortest time for which a worker has had no success */
};

static void add_rates(struct phase_report *n, const struct result_counts *before,
		      const struct result_counts *now, uint64_t ms)
{
	n->rows += (double)more(before->rows, now->rows) * 1000 / (double)ms;
	n->reads += (double)more(before->reads, now->reads) * 1000 / (double)ms;
	n->updates += (double)more(before->updates, now->updates) * 1000 / (double)ms;
}

static const struct result_phase *phase_of(const struct aggregate *a, size_t worker, bool mixed)
{
	static const struct result none;
	const struct result *r = a && a->workers[worker].result ? a->workers[worker].result : &none;

	return mixed ? &r->mixed : &r->populate;
}

/* Workers report at their own times, so each one's counts are divided by the time that they cover.
 * One whose next report is not due yet is taken to be as fast as it was. */
static struct phase_report news_of(const struct aggregate *before, const struct aggregate *now,
				   bool mixed, uint64_t wall_ms)
{
	static const struct result_counts zero;
	struct phase_report n = {.silent_ms = UINT32_MAX};

	for (size_t i = 0; i < now->workers_n; i++) {
		const struct result_phase *b = phase_of(before, i, mixed),
					  *p = phase_of(now, i, mixed);
		const struct result *r = now->workers[i].result;
		if (p->intervals_n == 0)
			continue;
		const struct result_interval *last = &p->intervals[p->intervals_n - 1];
		uint32_t width_ms = result_interval_width_ms(p, p->intervals_n - 1);
		if (p->duration_ms > b->duration_ms) {
			add_rates(&n, &b->counts, &p->counts, p->duration_ms - b->duration_ms);
			n.any = true;
		} else if (now->workers[i].state == WORKER_RUNNING && r->mixed.present == mixed &&
			   width_ms && wall_ms < r->completed_ms + width_ms * 3 / 2) {
			add_rates(&n, &zero, &last->counts, width_ms);
		} else {
			continue;
		}
		uint32_t silent_ms = last->counts.ops ? 0 : last->silent_ms;
		n.silent_ms = silent_ms < n.silent_ms ? silent_ms : n.silent_ms;
	}
	return n;
}

static void put_rate(struct text *t, const char *name, double rate)
{
	char text[METRIC_TEXT_MAX];

	count_text((uint64_t)(rate + 0.5), text);
	text_put(t, "  %s %s", name, text);
}

static void put_latency(struct text *t, enum metric_id id, const struct hist *h, double percent)
{
	char text[METRIC_TEXT_MAX];

	metric_text(id, (double)hist_percentile(h, percent) / 1000, text);
	text_put(t, "  %s %s", metric_table[id].name, text);
}

static void put_phase(struct text *t, const struct aggregate *before, const struct aggregate *now,
		      bool mixed, uint64_t wall_ms)
{
	static const struct aggregate none;
	const struct aggregate *earlier = before ? before : &none;
	const struct result_phase *b = mixed ? &earlier->mixed : &earlier->populate,
				  *p = mixed ? &now->mixed : &now->populate;
	struct phase_report n = news_of(before, now, mixed, wall_ms);
	struct hist h;

	if (!n.any)
		return;
	if (mixed) {
		put_rate(t, "reads/s", n.reads);
		put_rate(t, "updates/s", n.updates);
	} else {
		put_rate(t, "rows/s", n.rows);
	}
	hist_since(&h, &b->latency, &p->latency);
	if (h.count) {
		put_latency(t, METRIC_P50, &h, 50);
		put_latency(t, METRIC_P99, &h, 99);
	}
	if (n.silent_ms)
		text_put(t, "  no success for %.1f s", n.silent_ms / 1000.0);
	text_put(t, "  errors %" PRIu64, more(b->counts.errors, p->counts.errors));
	if (more(b->counts.not_started, p->counts.not_started))
		text_put(t, "  not started %" PRIu64,
			 more(b->counts.not_started, p->counts.not_started));
}

static size_t count(const struct aggregate *a, enum aggregate_state state)
{
	size_t n = 0;

	for (size_t i = 0; i < a->workers_n; i++)
		n += a->workers[i].state == state;
	return n;
}

void watch_line(const struct aggregate *before, const struct aggregate *now, uint64_t wall_ms,
		uint64_t rows, char *ret_text, size_t size)
{
	struct text t = text_in(ret_text, size);

	put_phase(&t, before, now, false, wall_ms);
	if (t.at != ret_text && rows)
		text_put(&t, "  %.0f%%",
			 100 * (double)now->populate.counts.rows / (double)rows < 100
				 ? 100 * (double)now->populate.counts.rows / (double)rows
				 : 100);
	put_phase(&t, before, now, true, wall_ms);
	if (t.at != ret_text)
		text_put(&t, "  workers %zu", count(now, WORKER_RUNNING));
}

struct watching {
	const struct watch_options *o;
	struct progress progress;
	struct aggregate *before;
	uint64_t started_ms;
};

static void tell_news(struct watching *w)
{
	char text[COORDINATOR_TEXT_MAX];

	while (coordinator_news(w->o->coordinator, text)) {
		progress_end(&w->progress);
		fprintf(stderr, "%s\n", text);
	}
}

static void print_line(struct watching *w, uint32_t seconds, const char *text)
{
	unsigned columns = output_columns(stderr);
	char line[440];

	snprintf(line, sizeof line, "[%4u s]%s", seconds, text);
	if (!w->progress.shown) {
		fprintf(stderr, "%s\n", line);
		return;
	}
	/* A line that is wrapped could not be overwritten. */
	if (columns > 1 && strlen(line) >= columns)
		line[columns - 1] = 0;
	progress_step(&w->progress, "%s", line);
}

static void tell_interval(struct watching *w, uint64_t now_ms)
{
	struct aggregate *now = coordinator_look(w->o->coordinator);
	char text[400];

	if (!now)
		return;
	watch_line(w->before, now, clock_wall_us() / 1000, w->o->rows, text, sizeof text);
	if (text[0])
		print_line(w, (uint32_t)((now_ms - w->started_ms + 500) / 1000), text);
	aggregate_free(w->before);
	w->before = now;
}

void watch(const struct watch_options *o)
{
	uint64_t now_ms = clock_mono_ms(), next_ms = now_ms + o->interval_ms;
	struct watching w = {.o = o, .started_ms = now_ms};
	bool ended = false;

	progress_init(&w.progress);
	while (!ended && o->goes_on(o->ctx)) {
		now_ms = clock_mono_ms();
		uint64_t left_ms = next_ms > now_ms ? next_ms - now_ms : 0;
		ended = coordinator_wait(o->coordinator, left_ms < 100 ? (uint32_t)left_ms : 100);
		tell_news(&w);
		now_ms = clock_mono_ms();
		if (now_ms >= next_ms) {
			tell_interval(&w, now_ms);
			next_ms += o->interval_ms;
		}
	}
	tell_news(&w);
	progress_end(&w.progress);
	aggregate_free(w.before);
}
