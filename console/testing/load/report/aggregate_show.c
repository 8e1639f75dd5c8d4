#include "console/testing/load/report/aggregate_show.h"

#include "common/clock.h"
#include "common/json.h"
#include "console/testing/load/report/details.h"
#include "console/testing/load/report/plot.h"
#include "console/testing/load/result/result_phase_json.h"
#include "console/testing/load/result/stages.h"
#include "console/text/display.h"
#include "console/text/text.h"

#include <inttypes.h>
#include <string.h>

const char *aggregate_state_name(enum aggregate_state state)
{
	static const char *const names[] = {
		[WORKER_AWAITED] = "awaited", [WORKER_RUNNING] = "running", [WORKER_DONE] = "done",
		[WORKER_FAILED] = "failed",   [WORKER_MISSING] = "missing",
	};

	return names[state];
}

void aggregate_tables(const struct aggregate_worker *w, char *ret_text, size_t size)
{
	struct text t = text_in(ret_text, size);

	for (size_t i = 0; w->result && i < w->result->tables_n; i++)
		text_put(&t, "%s%s", i ? ", " : "", w->result->tables[i].name);
}

static void put_duration(struct report_grid *g, uint64_t ms, const char *mark)
{
	char text[METRIC_TEXT_MAX];

	duration_text(ms, text);
	grid_cell(g, "%s%s", text, mark);
}

/* --- what each worker did --- */

static void put_worker(struct report_grid *g, const struct aggregate_worker *w, bool mixed)
{
	const struct result_phase *p = NULL;
	char tables[1024];

	if (w->result)
		p = mixed ? &w->result->mixed : &w->result->populate;
	aggregate_tables(w, tables, sizeof tables);
	grid_cell(g, "%s", w->name);
	if (w->state == WORKER_DONE)
		grid_cell(g, "%s", tables);
	else
		grid_cell(g, "%s%s(%s)", tables, tables[0] ? " " : "",
			  aggregate_state_name(w->state));
	if (!p || !p->present) {
		for (int i = 0; i < 3; i++)
			grid_cell(g, "-");
		return;
	}
	details_count(g, mixed ? p->counts.ops : p->counts.rows);
	put_duration(g, p->duration_ms, "");
	details_value(g, p, mixed ? METRIC_OPS : METRIC_ROWS, "");
}

static struct report_grid *workers_grid(const struct aggregate *a, bool mixed)
{
	static const struct column filled[] = {
		{"worker", "Worker", ALIGN_LEFT},
		{"tables", "Tables", ALIGN_LEFT},
		{"rows", "Rows", ALIGN_RIGHT},
		{"duration", "Duration", ALIGN_RIGHT},
		{"rows_per_second", "Rows/s", ALIGN_RIGHT},
	};
	static const struct column asked[] = {
		{"worker", "Worker", ALIGN_LEFT},
		{"tables", "Tables", ALIGN_LEFT},
		{"requests", "Requests", ALIGN_RIGHT},
		{"duration", "Duration", ALIGN_RIGHT},
		{"ops_per_second", "Requests/s", ALIGN_RIGHT},
	};
	const struct result_phase *p = mixed ? &a->mixed : &a->populate;
	struct report_grid *g = grid_new(mixed ? asked : filled, 5);

	for (size_t i = 0; i < a->workers_n; i++)
		put_worker(g, &a->workers[i], mixed);
	grid_rule(g);
	grid_cell(g, "TOTAL");
	grid_cell(g, "%zu worker%s", a->workers_n, a->workers_n == 1 ? "" : "s");
	details_count(g, mixed ? p->counts.ops : p->counts.rows);
	put_duration(g, p->duration_ms, "*");
	details_value(g, p, mixed ? METRIC_OPS : METRIC_ROWS, output_utf8() ? "†" : "+");
	return g;
}

static const char *footnotes(void)
{
	return output_utf8()
		       ? "* of the slowest worker   † of all workers together, over that time"
		       : "* of the slowest worker   + of all workers together, over that time";
}

/* --- errors and limits --- */

static struct report_grid *errors_grid(const struct aggregate *a)
{
	static const struct column columns[] = {
		{"errors", "Errors", ALIGN_RIGHT},
		{"code", "Code", ALIGN_LEFT},
		{"text", "Newest", ALIGN_LEFT},
	};
	struct report_grid *g = grid_new(columns, 3);

	for (size_t i = 0; i < a->errors_n; i++) {
		details_count(g, a->errors[i].count);
		grid_cell(g, "%s", a->errors[i].code);
		grid_cell(g, "%s", a->errors[i].text);
	}
	return g;
}

static struct report_grid *limits_grid(const struct aggregate *a, const struct limits *l)
{
	static const struct column columns[] = {
		{"limit", "Fails if", ALIGN_LEFT},
		{"measured", "Measured", ALIGN_LEFT},
		{"crossed", "", ALIGN_LEFT},
	};
	struct report_grid *g = grid_new(columns, 3);
	char measured[200];

	for (size_t i = 0; i < l->n; i++) {
		bool crossed = limit_crossed(&l->items[i], a, measured, sizeof measured);
		grid_cell(g, "%s", l->items[i].text);
		grid_cell(g, "%s", measured);
		grid_cell(g, crossed ? "FAILED" : "ok");
	}
	return g;
}

/* What the comparison of the data with the seed has found, if there was one. */
static void show_verification(FILE *f, const struct aggregate *a)
{
	for (size_t i = 0; i < a->workers_n; i++) {
		const struct result *r = a->workers[i].result;
		if (!r || !r->verification.present)
			continue;
		const struct result_verification *v = &r->verification;
		fprintf(f,
			"%s compared the data: %" PRIu64 " rows expected, %" PRIu64
			" found, %" PRIu64 " missing, %" PRIu64 " differing, %" PRIu64
			" additional\n",
			a->workers[i].name, v->expected, v->found, v->missing, v->differing,
			v->additional);
	}
}

/* --- all of it --- */

static void print_part(FILE *f, struct report_grid *take_grid, enum grid_form form)
{
	if (!take_grid)
		return;
	fputs("\n", f);
	grid_print(take_grid, f, form);
	grid_free(take_grid);
}

static void print_note(FILE *f, const char *text)
{
	if (!text || !text[0])
		return;
	fputs("\n", f);
	display_put(f, slice_str(text), 4 * strlen(text));
	fputs("\n", f);
}

static void show_stages(FILE *f, const struct result_stages *s, enum grid_form form)
{
	char conclusion[512];

	print_part(f, details_stages(s), form);
	if (form == GRID_RULED)
		plot_stages(f, s);
	stages_conclusion(s, conclusion, sizeof conclusion);
	print_note(f, conclusion);
}

static void show(FILE *f, const struct aggregate *a, const struct limits *l, enum grid_form form)
{
	char troubles[2048];
	struct report_grid *g = workers_grid(a, !a->populate.present && a->mixed.present);

	grid_print(g, f, form);
	grid_free(g);
	if (a->populate.present && a->mixed.present)
		print_part(f, workers_grid(a, true), form);
	fprintf(f, "%s%s\n", form == GRID_MARKDOWN ? "\n\\" : "", footnotes());
	print_part(f, details_settings(a), form);
	print_part(f, details_latencies(a), form);
	print_note(f, details_caveat(a));
	print_part(f, details_timeline(a), form);
	if (a->errors_n > 0)
		print_part(f, errors_grid(a), form);
	show_stages(f, &a->mixed.stages, form);
	if (l->n > 0)
		print_part(f, limits_grid(a, l), form);
	show_verification(f, a);
	aggregate_troubles(a, troubles, sizeof troubles);
	print_note(f, troubles);
}

void aggregate_table(FILE *f, const struct aggregate *a, const struct limits *l)
{
	show(f, a, l, GRID_RULED);
}

void aggregate_markdown(FILE *f, const struct aggregate *a, const struct limits *l)
{
	fprintf(f, "## Load test: %s\n\n", details_verdict(a, l));
	show(f, a, l, GRID_MARKDOWN);
}

void aggregate_tsv(FILE *f, const struct aggregate *a)
{
	static const struct column columns[] = {
		{"worker", "", 0},   {"state", "", 0},		 {"rows", "", 0},
		{"requests", "", 0}, {"errors", "", 0},		 {"populate_ms", "", 0},
		{"mixed_ms", "", 0}, {"rows_per_second", "", 0},
	};
	struct report_grid *g = grid_new(columns, 8);
	static const struct result nothing;

	for (size_t i = 0; i < a->workers_n; i++) {
		const struct aggregate_worker *w = &a->workers[i];
		const struct result *r = w->result ? w->result : &nothing;
		const struct result_counts *p = &r->populate.counts, *m = &r->mixed.counts;
		double rate = 0;
		metric_value(&r->populate, METRIC_ROWS, &rate);
		grid_cell(g, "%s", w->name);
		grid_cell(g, "%s", aggregate_state_name(w->state));
		grid_cell(g, "%" PRIu64, p->rows);
		grid_cell(g, "%" PRIu64, p->ops + m->ops);
		grid_cell(g, "%" PRIu64, p->errors + m->errors);
		grid_cell(g, "%" PRIu64, r->populate.duration_ms);
		grid_cell(g, "%" PRIu64, r->mixed.duration_ms);
		grid_cell(g, "%.1f", rate);
	}
	grid_print(g, f, GRID_TSV);
	grid_free(g);
}

/* --- JSON --- */

/* Texts of servers and of files that could not be read need not be UTF-8. */
static json_t *text_json(const char *s)
{
	return json_text(slice_str(s));
}

static json_t *phase_json(const struct result_phase *p)
{
	const struct result_counts *c = &p->counts;
	json_t *latency = json_object(), *all;
	double value;

	if (!p->present) {
		json_decref(latency);
		return json_null();
	}
	for (int i = 0; i < METRICS_N; i++) {
		if (metric_table[i].unit == METRIC_MS && metric_value(p, (enum metric_id)i, &value))
			json_object_set_new(latency, metric_table[i].name, json_real(value));
	}
	all = json_pack("{sI sI sI sI sI sI sI sI sI sI so}", "duration_ms", p->duration_ms, "rows",
			c->rows, "batches", c->batches, "bytes", c->bytes, "ops", c->ops, "reads",
			c->reads, "updates", c->updates, "errors", c->errors, "retries", c->retries,
			"not_started", c->not_started, "latency_ms", latency);
	if (metric_value(p, METRIC_ROWS, &value))
		json_object_set_new(all, "rows_per_second", json_real(value));
	if (metric_value(p, METRIC_OPS, &value))
		json_object_set_new(all, "ops_per_second", json_real(value));
	json_object_set_new(all, "by_operation", result_kinds_json(p, false));
	json_object_set_new(all, "intervals", result_intervals_json(p));
	json_object_set_new(all, "events", result_events_json(p));
	result_stages_put(all, &p->stages);
	return all;
}

static json_t *workers_json(const struct aggregate *a)
{
	json_t *all = json_array();

	for (size_t i = 0; i < a->workers_n; i++) {
		const struct aggregate_worker *w = &a->workers[i];
		json_array_append_new(
			all, json_pack("{so ss so so*}", "worker_id", text_json(w->name), "state",
				       aggregate_state_name(w->state), "why", text_json(w->why),
				       "result", w->result ? result_json(w->result) : NULL));
	}
	return all;
}

static json_t *limits_json(const struct aggregate *a, const struct limits *l)
{
	json_t *all = json_array();
	char measured[200];

	for (size_t i = 0; i < l->n; i++) {
		bool crossed = limit_crossed(&l->items[i], a, measured, sizeof measured);
		json_array_append_new(all, json_pack("{so sb ss}", "fail_if",
						     text_json(l->items[i].text), "crossed",
						     crossed, "measured", measured));
	}
	return all;
}

static json_t *time_json(uint64_t since_1970_ms)
{
	char text[CLOCK_TEXT_BYTES];

	if (!since_1970_ms)
		return json_null();
	clock_format(since_1970_ms * 1000, text);
	return json_string(text);
}

json_t *aggregate_json(const struct aggregate *a, const struct limits *l)
{
	const struct result *any = aggregate_any_result(a);
	json_t *errors = json_array();

	for (size_t i = 0; i < a->errors_n; i++)
		json_array_append_new(errors,
				      json_pack("{so sI so}", "code", text_json(a->errors[i].code),
						"count", a->errors[i].count, "text",
						text_json(a->errors[i].text)));
	return json_pack("{sb so so so so so so so so}", "success", limits_passed(l, a),
			 "started_at", time_json(a->started_ms), "completed_at",
			 time_json(a->completed_ms), "settings",
			 any ? result_settings_json(any) : json_object(), "populate",
			 phase_json(&a->populate), "mixed", phase_json(&a->mixed), "errors", errors,
			 "limits", limits_json(a, l), "workers", workers_json(a));
}
