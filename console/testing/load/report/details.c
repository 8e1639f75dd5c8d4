#include "console/testing/load/report/details.h"

#include "console/testing/load/result/stages.h"

#include <string.h>

#define ERROR_SPANS_MAX 10 /* of a phase; the last one takes all that follow */

void details_count(struct report_grid *g, uint64_t n)
{
	char text[METRIC_TEXT_MAX];

	count_text(n, text);
	grid_cell(g, "%s", text);
}

static void put_number(struct report_grid *g, enum metric_id id, double value, const char *mark)
{
	char text[METRIC_TEXT_MAX];

	metric_text(id, value, text);
	grid_cell(g, "%.*s%s", (int)strcspn(text, " /"), text, mark);
}

void details_value(struct report_grid *g, const struct result_phase *p, enum metric_id id,
		   const char *mark)
{
	double value;

	if (metric_value(p, id, &value))
		put_number(g, id, value, mark);
	else
		grid_cell(g, "-%s", mark);
}

/* --- latencies --- */

static void put_latencies(struct report_grid *g, const struct result_phase *p, size_t columns_n)
{
	static const enum metric_id ids[] = {METRIC_OPS, METRIC_P50,  METRIC_P90,
					     METRIC_P99, METRIC_P999, METRIC_MAX};

	details_count(g, p->counts.ops);
	for (size_t k = 0; k < sizeof ids / sizeof ids[0]; k++)
		details_value(g, p, ids[k], "");
	details_count(g, p->counts.errors);
	if (columns_n > 9)
		details_count(g, p->counts.retries);
	if (columns_n > 10)
		details_count(g, p->counts.not_started);
}

/* Fits into 80 columns; what rarely happens has columns only when it did. */
struct report_grid *details_latencies(const struct aggregate *a)
{
	static const struct column columns[] = {
		{"phase", "Phase", ALIGN_LEFT},	      {"requests", "Requests", ALIGN_RIGHT},
		{"ops", "Per s", ALIGN_RIGHT},	      {"p50", "p50 ms", ALIGN_RIGHT},
		{"p90", "p90 ms", ALIGN_RIGHT},	      {"p99", "p99 ms", ALIGN_RIGHT},
		{"p99.9", "p99.9 ms", ALIGN_RIGHT},   {"max", "Max ms", ALIGN_RIGHT},
		{"errors", "Errors", ALIGN_RIGHT},    {"retries", "Retried", ALIGN_RIGHT},
		{"late", "Not started", ALIGN_RIGHT},
	};
	const struct result_phase *phases[] = {&a->populate, &a->mixed};
	bool late = a->mixed.counts.not_started > 0;
	size_t n = 9 + (late || a->populate.counts.retries + a->mixed.counts.retries > 0) + late;
	struct result_phase kind;

	if (!a->populate.present && !a->mixed.present)
		return NULL;
	struct report_grid *g = grid_new(columns, n);
	for (int i = 0; i < 2; i++) {
		if (!phases[i]->present)
			continue;
		grid_cell(g, i == 0 ? "populate" : "mixed");
		put_latencies(g, phases[i], n);
	}
	for (size_t i = 0; i < a->mixed.kinds_n; i++) {
		result_phase_of_kind(&a->mixed, i, &kind);
		grid_cell(g, "  %s", a->mixed.kinds[i].name);
		put_latencies(g, &kind, n);
	}
	return g;
}

const char *details_caveat(const struct aggregate *a)
{
	const struct result *r = aggregate_any_result(a);
	const char *rate = r ? result_setting(r, "rate") : NULL;

	if (a->mixed.stages.n)
		return "The latencies of the mixed phase are those of all stages together.";
	if (a->mixed.counts.not_started)
		return "Operations that were not started count with the time they had waited when "
		       "the run ended, so the true latencies are higher.";
	for (size_t i = 0; i < a->mixed.events_n; i++) {
		if (a->mixed.events[i].type == RESULT_OUTAGE && (!rate || strcmp(rate, "0") == 0))
			return "Without --rate an outage delays only one request per connection, "
			       "so the percentiles hardly show it.";
	}
	if (r && a->populate.present && result_setting(r, "append"))
		return "With --append, the rows and rates of the fill include rows that existed "
		       "already and were only checked.";
	return NULL;
}

const char *details_verdict(const struct aggregate *a, const struct limits *l)
{
	return !aggregate_succeeded(a) ? "failed"
	       : limits_passed(l, a)   ? "passed"
				       : "limits exceeded";
}

/* --- the timeline --- */

static void put_span(struct report_grid *g, const char *phase, uint32_t from_ms, uint32_t to_ms)
{
	char text[METRIC_TEXT_MAX];

	grid_cell(g, "%s", phase);
	duration_text(from_ms, text);
	grid_cell(g, "%s", text);
	duration_text(to_ms > from_ms ? to_ms - from_ms : 0, text);
	grid_cell(g, "%s", to_ms > from_ms ? text : "-");
}

static void put_event(struct report_grid *g, const char *phase, const struct result_event *v,
		      size_t workers_n)
{
	put_span(g, phase, v->from_ms, v->to_ms);
	if (v->type == RESULT_RESTART)
		grid_cell(g, "worker-%u was restarted", v->worker);
	else if (v->worker && workers_n > 1)
		grid_cell(g, "outage: no request of worker-%u succeeded", v->worker);
	else
		grid_cell(g, "outage: no request succeeded");
}

/* Puts the intervals with errors from *at on as one row, and moves *at past them. */
static void put_errors(struct report_grid *g, const char *phase, const struct result_phase *p,
		       size_t *at, bool all)
{
	uint32_t from_ms = *at ? p->intervals[*at - 1].at_ms : 0, to_ms = from_ms;
	char text[METRIC_TEXT_MAX];
	uint64_t errors = 0;

	for (; *at < p->intervals_n && (all || p->intervals[*at].counts.errors); ++*at) {
		errors += p->intervals[*at].counts.errors;
		if (p->intervals[*at].counts.errors)
			to_ms = p->intervals[*at].at_ms;
	}
	put_span(g, phase, from_ms, to_ms);
	count_text(errors, text);
	grid_cell(g, "%s error%s", text, errors == 1 ? "" : "s");
}

static void put_timeline(struct report_grid *g, const char *phase, const struct result_phase *p,
			 size_t workers_n)
{
	size_t event = 0, spans = 0;

	for (size_t i = 0; i < p->intervals_n;) {
		if (!p->intervals[i].counts.errors) {
			i++;
			continue;
		}
		while (event < p->events_n &&
		       p->events[event].from_ms <= (i ? p->intervals[i - 1].at_ms : 0))
			put_event(g, phase, &p->events[event++], workers_n);
		put_errors(g, phase, p, &i, ++spans == ERROR_SPANS_MAX);
	}
	while (event < p->events_n)
		put_event(g, phase, &p->events[event++], workers_n);
	if (p->events_omitted) {
		put_span(g, phase, 0, (uint32_t)p->duration_ms);
		grid_cell(g, "%llu more outages or restarts",
			  (unsigned long long)p->events_omitted);
	}
}

static struct report_grid *unless_empty(struct report_grid *take_grid)
{
	if (take_grid && grid_rows(take_grid))
		return take_grid;
	grid_free(take_grid);
	return NULL;
}

struct report_grid *details_timeline(const struct aggregate *a)
{
	static const struct column columns[] = {
		{"phase", "During", ALIGN_LEFT},
		{"from", "After", ALIGN_RIGHT},
		{"length", "For", ALIGN_RIGHT},
		{"event", "Event", ALIGN_LEFT},
	};
	struct report_grid *g = grid_new(columns, 4);

	put_timeline(g, "populate", &a->populate, a->workers_n);
	put_timeline(g, "mixed", &a->mixed, a->workers_n);
	return unless_empty(g);
}

/* --- stages and settings --- */

struct report_grid *details_stages(const struct result_stages *s)
{
	static const struct column columns[] = {
		{"stage", "Stage", ALIGN_RIGHT},	 {"planned", "Planned/s", ALIGN_RIGHT},
		{"achieved", "Achieved/s", ALIGN_RIGHT}, {"p50", "p50 ms", ALIGN_RIGHT},
		{"p99", "p99 ms", ALIGN_RIGHT},		 {"max", "Max ms", ALIGN_RIGHT},
		{"errors", "Errors", ALIGN_RIGHT},	 {"verdict", "", ALIGN_LEFT},
	};
	static const char *const verdicts[] = {[STAGE_UNJUDGED] = "",
					       [STAGE_KEPT] = "kept",
					       [STAGE_EXCEEDED] = "exceeded",
					       [STAGE_BEHIND] = "fell behind"};
	static const enum metric_id ids[] = {METRIC_P50, METRIC_P99, METRIC_MAX};
	struct report_grid *g = grid_new(columns, 8);

	for (size_t i = 0; i < s->n; i++) {
		const struct result_stage *stage = &s->items[i];
		grid_cell(g, "%zu", i + 1);
		if (stage->rate > 0)
			put_number(g, METRIC_OPS, stage->rate, "");
		else
			grid_cell(g, "unlimited");
		put_number(g, METRIC_OPS, stage_achieved(stage), "");
		for (size_t k = 0; k < sizeof ids / sizeof ids[0]; k++)
			put_number(g, ids[k], (double)stage->latency_us[ids[k]] / 1000, "");
		details_count(g, stage->counts.errors);
		grid_cell(g, "%s", verdicts[stage->verdict]);
	}
	return unless_empty(g);
}

struct report_grid *details_settings(const struct aggregate *a)
{
	static const struct column columns[] = {
		{"setting", "Setting", ALIGN_LEFT},
		{"value", "Value", ALIGN_LEFT},
	};
	const struct result *r = aggregate_any_result(a);

	if (!r || !r->settings_n)
		return NULL;
	struct report_grid *g = grid_new(columns, 2);
	grid_cell(g, "server");
	grid_cell(g, "%s", r->server);
	for (size_t i = 0; i < r->settings_n; i++) {
		const struct result_setting *s = &r->settings[i];
		bool differs = false;
		for (size_t k = 0; k < a->workers_n; k++) {
			const struct result *other = a->workers[k].result;
			const char *value = other && other->settings_n
						    ? result_setting(other, s->name)
						    : s->value;
			differs |= !value || strcmp(value, s->value) != 0;
		}
		grid_cell(g, "--%s", s->name);
		grid_cell(g, "%s%s", s->value[0] ? s->value : "yes",
			  differs ? " (not in all workers)" : "");
	}
	return g;
}
