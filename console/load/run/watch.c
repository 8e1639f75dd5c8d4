#include "console/load/run/watch.h"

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
	for (size_t i = 0; before && i < HIST_BUCKETS; i++) {
		uint64_t less = before->buckets[i];
		/* A worker's final result may take the place of reports that counted more. */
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

static void put_rate(struct text *t, const char *name, uint64_t n, uint32_t elapsed_ms)
{
	char text[METRIC_TEXT_MAX];

	count_text((n * 1000 + elapsed_ms / 2) / elapsed_ms, text);
	text_put(t, "  %s %s", name, text);
}

static void put_latency(struct text *t, enum metric_id id, const struct hist *h, double percent)
{
	char text[METRIC_TEXT_MAX];

	metric_text(id, (double)hist_percentile(h, percent) / 1000, text);
	text_put(t, "  %s %s", metrics[id].name, text);
}

static void put_phase(struct text *t, const struct result_phase *before,
		      const struct result_phase *now, uint32_t elapsed_ms, bool mixed)
{
	static const struct result_counts none;
	const struct result_counts *n = &now->counts, *b = before ? &before->counts : &none;
	struct hist h;

	if (elapsed_ms == 0 || more(b->ops, n->ops) + more(b->errors, n->errors) == 0)
		return;
	hist_since(&h, before ? &before->latency : NULL, &now->latency);
	if (mixed) {
		put_rate(t, "reads/s", more(b->reads, n->reads), elapsed_ms);
		put_rate(t, "updates/s", more(b->updates, n->updates), elapsed_ms);
	} else {
		put_rate(t, "rows/s", more(b->rows, n->rows), elapsed_ms);
	}
	put_latency(t, METRIC_P50, &h, 50);
	put_latency(t, METRIC_P99, &h, 99);
	text_put(t, "  errors %" PRIu64, more(b->errors, n->errors));
	if (more(b->not_started, n->not_started))
		text_put(t, "  not started %" PRIu64, more(b->not_started, n->not_started));
}

static size_t count(const struct aggregate *a, enum aggregate_state state)
{
	size_t n = 0;

	for (size_t i = 0; i < a->workers_n; i++)
		n += a->workers[i].state == state;
	return n;
}

void watch_line(const struct aggregate *before, const struct aggregate *now, uint32_t elapsed_ms,
		uint64_t rows, char *ret_text, size_t size)
{
	struct text t = text_in(ret_text, size);

	put_phase(&t, before ? &before->populate : NULL, &now->populate, elapsed_ms, false);
	if (t.at != ret_text && rows)
		text_put(&t, "  %.0f%%",
			 100 * (double)now->populate.counts.rows / (double)rows < 100
				 ? 100 * (double)now->populate.counts.rows / (double)rows
				 : 100);
	put_phase(&t, before ? &before->mixed : NULL, &now->mixed, elapsed_ms, true);
	if (t.at != ret_text)
		text_put(&t, "  workers %zu", count(now, WORKER_RUNNING));
}

struct watching {
	const struct watch_options *o;
	struct progress progress;
	struct aggregate *before;
	uint64_t started_ms, before_ms;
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
	watch_line(w->before, now, (uint32_t)(now_ms - w->before_ms), w->o->rows, text,
		   sizeof text);
	if (text[0])
		print_line(w, (uint32_t)((now_ms - w->started_ms + 500) / 1000), text);
	aggregate_free(w->before);
	w->before = now;
	w->before_ms = now_ms;
}

void watch(const struct watch_options *o)
{
	uint64_t now_ms = clock_mono_ms(), next_ms = now_ms + o->interval_ms;
	struct watching w = {.o = o, .started_ms = now_ms, .before_ms = now_ms};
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
