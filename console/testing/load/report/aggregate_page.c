#include "console/testing/load/report/aggregate_page.h"

#include "common/clock.h"
#include "console/testing/load/report/aggregate_show.h"
#include "console/testing/load/report/details.h"
#include "console/testing/load/report/graph.h"
#include "console/testing/load/report/html.h"
#include "console/testing/load/result/stages.h"

#include <inttypes.h>
#include <string.h>

static const char style[] =
	":root{color-scheme:light dark;--paper:#fff;--page:#f6f6f4;--ink:#1c1c1a;--soft:#63635e;"
	"--rule:#dededa;--one:#2a78d6;--two:#d9601f;--good:#0b7a3b;--bad:#c22f2f}"
	"@media(prefers-color-scheme:dark){:root{--paper:#1d1d1b;--page:#131312;--ink:#f0f0ec;"
	"--soft:#a5a59e;--rule:#3a3a37;--one:#5a9df0;--two:#ee8a4e;--good:#4cc37f;--bad:#f27d7d}}"
	"*{box-sizing:border-box}"
	"body{margin:0 auto;max-width:1120px;padding:24px 16px 48px;background:var(--page);"
	"color:var(--ink);font:15px/1.5 system-ui,sans-serif}"
	"h1{font-size:24px;margin:0 12px 0 0;display:inline}h2{font-size:18px;margin:36px 0 12px}"
	".state{font-weight:600;color:var(--bad)}.state.good{color:var(--good)}"
	".state.live{color:var(--one)}.about{color:var(--soft);margin:4px 0 20px}"
	".tiles{display:grid;grid-template-columns:repeat(auto-fit,minmax(160px,1fr));gap:12px}"
	".tiles div,figure,.wide{background:var(--paper);border:1px solid var(--rule);"
	"border-radius:8px}.tiles div{padding:12px 16px}.tiles b{display:block;font-size:22px}"
	".tiles span,figcaption,.none{color:var(--soft)}"
	".graphs{display:grid;grid-template-columns:repeat(auto-fill,minmax(min(100%,420px),1fr));"
	"gap:12px;margin-bottom:12px}figure{margin:0;padding:12px "
	"16px}svg{width:100%;display:block}"
	".line1,.line2{fill:none;stroke:var(--one);stroke-width:2;stroke-linejoin:round}"
	".line2{stroke:var(--two)}.line1.dot{fill:var(--one)}.line2.dot{fill:var(--two)}"
	".key1:before,.key2:before{content:'';display:inline-block;width:14px;height:3px;"
	"margin:0 5px 4px 10px;background:var(--one)}.key2:before{background:var(--two)}"
	".grid{stroke:var(--rule)}.tick{fill:var(--soft);font-size:14px}"
	".outage{fill:var(--bad);fill-opacity:.15}.bound{stroke:var(--good);stroke-dasharray:5 4}"
	".key3{background:color-mix(in srgb,var(--bad) 15%,transparent);padding:0 6px;"
	"margin-left:8px}"
	".spot{fill:transparent}.spot:hover{fill:var(--soft);fill-opacity:.18}"
	".wide{overflow-x:auto}table{border-collapse:collapse;width:100%}"
	"th,td{padding:7px 14px;text-align:left;border-top:1px solid var(--rule);"
	"vertical-align:top}thead th{border:0;color:var(--soft);font-weight:500;white-space:nowrap}"
	".n{text-align:right;font-variant-numeric:tabular-nums;white-space:nowrap}"
	"td{overflow-wrap:anywhere;white-space:pre-wrap}"
	".bad{color:var(--bad)}.good{color:var(--good)}tfoot{font-weight:600}";

static void put_cell(struct buf *b, const char *class, const char *text)
{
	buf_printf(b, "<td%s%s>", class[0] ? " class=" : "", class);
	html_text(b, text);
	buf_printf(b, "</td>");
}

static void put_count(struct buf *b, uint64_t n)
{
	char text[METRIC_TEXT_MAX];

	count_text(n, text);
	put_cell(b, "n", text);
}

static void put_value(struct buf *b, const struct result_phase *p, enum metric_id id)
{
	char text[METRIC_TEXT_MAX] = "–";
	double value;

	if (metric_value(p, id, &value))
		metric_text(id, value, text);
	put_cell(b, "n", text);
}

/* Begins a table. Its titles are separated by |; a leading "#" marks a numeric column. */
static void put_head(struct buf *b, const char *titles)
{
	buf_printf(b, "<div class=wide><table><thead><tr>");
	while (*titles) {
		size_t n = strcspn(titles, "|");
		bool number = *titles == '#';
		buf_printf(b, "<th%s>%.*s</th>", number ? " class=n" : "", (int)n - number,
			   titles + number);
		titles += n + (titles[n] == '|');
	}
	buf_printf(b, "</tr></thead>");
}

static void put_end(struct buf *b)
{
	buf_printf(b, "</table></div>");
}

/* --- parts of the page --- */

/* Does nothing without a grid. `title` may be NULL. */
static void put_grid(struct buf *b, const char *title, struct report_grid *take_grid)
{
	if (take_grid && title)
		buf_printf(b, "<h2>%s</h2>", title);
	if (take_grid)
		grid_html(take_grid, b);
	grid_free(take_grid);
}

static void put_note(struct buf *b, const char *text)
{
	if (!text || !text[0])
		return;
	buf_printf(b, "<p>");
	html_text(b, text);
	buf_printf(b, "</p>");
}

static void put_title(struct buf *b, const struct aggregate *a, const struct limits *l, bool live)
{
	const struct result *r = aggregate_any_result(a);
	char at[CLOCK_TEXT_BYTES];

	buf_printf(b, "<h1>Load test%s", r ? " of " : "");
	html_text(b, r ? r->server : "");
	buf_printf(b, "</h1><span class='state %s'>%s</span><p class=about>",
		   live			 ? "live"
		   : limits_passed(l, a) ? "good"
					 : "",
		   live ? "running" : details_verdict(a, l));
	if (a->started_ms) {
		clock_format(a->started_ms * 1000, at);
		buf_printf(b, "%.10s %.8s UTC, ", at, at + 11);
	}
	buf_printf(b, "%zu worker%s</p>", a->workers_n, a->workers_n == 1 ? "" : "s");
}

static void put_tile(struct buf *b, const struct result_phase *p, enum metric_id id,
		     const char *name)
{
	char text[METRIC_TEXT_MAX];
	double value;

	if (!metric_value(p, id, &value))
		return;
	metric_text(id, value, text);
	buf_printf(b, "<div><span>%s</span><b>%s</b></div>", name, text);
}

static void put_tiles(struct buf *b, const struct aggregate *a)
{
	char text[METRIC_TEXT_MAX];

	buf_printf(b, "<div class=tiles>");
	if (a->populate.present) {
		count_text(a->populate.counts.rows, text);
		buf_printf(b, "<div><span>Rows written</span><b>%s</b></div>", text);
		put_tile(b, &a->populate, METRIC_ROWS, "Rows per second");
		put_tile(b, &a->populate, METRIC_P99, "p99 of a batch");
	}
	if (a->mixed.stages.limit > 0)
		put_tile(b, &a->mixed, METRIC_LIMIT, "Limit");
	if (!a->mixed.stages.n) {
		put_tile(b, &a->mixed, METRIC_OPS, "Operations per second");
		put_tile(b, &a->mixed, METRIC_P99, "p99 of these");
	}
	count_text(a->populate.counts.errors + a->mixed.counts.errors, text);
	buf_printf(b, "<div><span>Errors</span><b>%s</b></div></div>", text);
}

static void put_phase(struct buf *b, const struct result_phase *p, bool mixed)
{
	char duration[METRIC_TEXT_MAX], mean[METRIC_TEXT_MAX];

	if (!p->present)
		return;
	duration_text(p->duration_ms, duration);
	buf_printf(b, "<h2>%s, %s</h2>", mixed ? "Mixed phase" : "Filling the tables", duration);
	metric_text(METRIC_MEAN, hist_mean(&p->latency) / 1000, mean);
	if (p->latency.count)
		buf_printf(b, "<p class=about>Mean latency %s</p>", mean);
	buf_printf(b, "<div class=graphs>");
	graph_put(b, p, mixed ? GRAPH_OPS : GRAPH_ROWS);
	graph_put(b, p, GRAPH_LATENCY);
	if (p->counts.errors)
		graph_put(b, p, GRAPH_ERRORS);
	buf_printf(b, "</div>");
}

static void put_stages(struct buf *b, const struct result_stages *s)
{
	char conclusion[512];

	if (s->n == 0)
		return;
	stages_conclusion(s, conclusion, sizeof conclusion);
	buf_printf(b, "<h2>Stages</h2>");
	put_note(b, conclusion);
	buf_printf(b, "<div class=graphs>");
	graph_put_stages(b, s);
	buf_printf(b, "</div>");
	put_grid(b, NULL, details_stages(s));
}

static void put_limits(struct buf *b, const struct aggregate *a, const struct limits *l)
{
	char measured[200];

	if (l->n == 0)
		return;
	buf_printf(b, "<h2>Limits</h2>");
	put_head(b, "Fails if|Measured|");
	for (size_t i = 0; i < l->n; i++) {
		bool crossed = limit_crossed(&l->items[i], a, measured, sizeof measured);
		buf_printf(b, "<tr>");
		put_cell(b, "", l->items[i].text);
		put_cell(b, "", measured);
		put_cell(b, crossed ? "bad" : "good", crossed ? "failed" : "kept");
	}
	put_end(b);
}

static void put_worker(struct buf *b, const struct aggregate_worker *w)
{
	static const struct result none;
	const struct result *r = w->result ? w->result : &none;
	char tables[2048], text[METRIC_TEXT_MAX];

	aggregate_tables(w, tables, sizeof tables);
	buf_printf(b, "<tr>");
	put_cell(b, "", w->name);
	buf_printf(b, "<td class=%s>%s",
		   w->state == WORKER_DONE				     ? "good"
		   : w->state == WORKER_FAILED || w->state == WORKER_MISSING ? "bad"
									     : "none",
		   aggregate_state_name(w->state));
	if (w->why[0])
		buf_printf(b, ": ");
	html_text(b, w->why);
	buf_printf(b, "</td>");
	put_cell(b, "", tables);
	put_count(b, r->populate.counts.rows);
	duration_text(r->populate.duration_ms + r->mixed.duration_ms, text);
	put_cell(b, "n", text);
	put_value(b, &r->populate, METRIC_ROWS);
	put_value(b, &r->mixed, METRIC_OPS);
	put_count(b, r->populate.counts.errors + r->mixed.counts.errors);
}

static void put_workers(struct buf *b, const struct aggregate *a)
{
	char text[METRIC_TEXT_MAX];

	buf_printf(b, "<h2>Workers</h2>");
	put_head(b, "Worker|State|Tables|#Rows|#Duration|#Rows/s|#Operations/s|#Errors");
	for (size_t i = 0; i < a->workers_n; i++)
		put_worker(b, &a->workers[i]);
	buf_printf(b, "<tfoot><tr><td>All<td><td>");
	put_count(b, a->populate.counts.rows);
	duration_text(a->populate.duration_ms + a->mixed.duration_ms, text);
	put_cell(b, "n", text);
	put_value(b, &a->populate, METRIC_ROWS);
	put_value(b, &a->mixed, METRIC_OPS);
	put_count(b, a->populate.counts.errors + a->mixed.counts.errors);
	buf_printf(b, "</tfoot>");
	put_end(b);
}

static void put_errors(struct buf *b, const struct aggregate *a)
{
	if (a->errors_n == 0)
		return;
	buf_printf(b, "<h2>Errors</h2>");
	put_head(b, "Code|#Errors|Latest message");
	for (size_t i = 0; i < a->errors_n; i++) {
		buf_printf(b, "<tr>");
		put_cell(b, "", a->errors[i].code);
		put_count(b, a->errors[i].count);
		put_cell(b, "", a->errors[i].text);
	}
	put_end(b);
}

static void put_environment(struct buf *b, const struct aggregate *a)
{
	bool any = false;

	for (size_t i = 0; i < a->workers_n; i++) {
		const struct result *r = a->workers[i].result;
		if (!r || !r->environment.cpu_cores)
			continue;
		const struct result_environment *v = &r->environment;
		if (!any) {
			buf_printf(b, "<h2>Where it ran</h2>");
			put_head(b, "Worker|Host|#CPU cores|#CPU limit|#Memory|#Memory limit|"
				    "#tmpfs|");
		}
		any = true;
		buf_printf(b, "<tr>");
		put_cell(b, "", r->worker);
		put_cell(b, "", r->host);
		buf_printf(b, "<td class=n>%u</td><td class=n>", v->cpu_cores);
		buf_printf(b, v->cpu_limit > 0 ? "%.2g" : "–", v->cpu_limit);
		buf_printf(b, "</td><td class=n>%" PRIu64 " MB</td><td class=n>", v->memory_mb);
		buf_printf(b, v->memory_limit_mb ? "%" PRIu64 " MB" : "–", v->memory_limit_mb);
		buf_printf(b, "</td><td class=n>");
		buf_printf(b, v->tmpfs ? "%" PRIu64 " MB" : "no", v->tmpfs_size_mb);
		buf_printf(b, "</td>");
		put_cell(b, "bad", v->warning);
	}
	if (any)
		put_end(b);
}

static void put_verification(struct buf *b, const struct aggregate *a)
{
	bool any = false;

	for (size_t i = 0; i < a->workers_n; i++) {
		const struct result *r = a->workers[i].result;
		if (!r || !r->verification.present)
			continue;
		const struct result_verification *v = &r->verification;
		if (!any) {
			buf_printf(b, "<h2>Data compared</h2>");
			put_head(b, "Worker|#Expected|#Found|#Missing|#Differing|#Additional|"
				    "Examples");
		}
		any = true;
		buf_printf(b, "<tr>");
		put_cell(b, "", r->worker);
		put_count(b, v->expected);
		put_count(b, v->found);
		put_count(b, v->missing);
		put_count(b, v->differing);
		put_count(b, v->additional);
		buf_printf(b, "<td>");
		for (uint32_t k = 0; k < v->examples_n; k++) {
			html_text(b, v->examples[k]);
			buf_printf(b, "<br>");
		}
		buf_printf(b, "</td>");
	}
	if (any)
		put_end(b);
}

void aggregate_page(struct buf *b, const struct aggregate *a, const struct limits *l, bool live)
{
	buf_printf(b,
		   "<!DOCTYPE html><html lang=en><head><meta charset=utf-8>"
		   "<meta http-equiv=Content-Security-Policy content=\"default-src 'none'; "
		   "style-src 'unsafe-inline'\">"
		   "<meta name=viewport content='width=device-width,initial-scale=1'>%s"
		   "<title>Load test</title><style>",
		   live ? "<meta http-equiv=refresh content=2>" : "");
	buf_append(b, style, sizeof style - 1);
	buf_printf(b, "</style></head><body>");
	put_title(b, a, l, live);
	put_tiles(b, a);
	put_limits(b, a, l);
	put_stages(b, &a->mixed.stages);
	put_grid(b, "Latency", details_latencies(a));
	put_note(b, details_caveat(a));
	put_grid(b, "Outages, restarts and errors", details_timeline(a));
	put_phase(b, &a->populate, false);
	put_phase(b, &a->mixed, true);
	put_workers(b, a);
	put_errors(b, a);
	put_verification(b, a);
	put_grid(b, "Settings", details_settings(a));
	put_environment(b, a);
	buf_printf(b, "</body></html>\n");
}
