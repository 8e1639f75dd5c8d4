#include "console/watch/report/report.h"

#include "common/clock.h"
#include "common/json.h"
#include "common/utf8.h"
#include "console/cluster/problems.h"
#include "console/cluster/quorum.h"
#include "console/text/display.h"
#include "console/watch/observe/search.h"
#include "console/watch/report/summary.h"

#include <math.h>
#include <string.h>

#define POINTS 480 /* the width of a graph */
#define HEIGHT 120
#define COLOURS 6
#define STATEMENTS_MAX 20
#define INCIDENTS_SHOWN 5 /* in the summary */
#define CELL_BYTES_MAX 65536

static const char head[] =
	"<!DOCTYPE html>\n<html lang=en>\n<meta charset=utf-8>\n"
	"<meta http-equiv=Content-Security-Policy content=\"default-src 'none'; style-src "
	"'unsafe-inline'\">\n"
	"<meta name=viewport content='width=device-width'>\n<style>\n"
	"body{font:15px/1.4 system-ui,sans-serif;max-width:72em;margin:auto;padding:1em}\n"
	"table{border-collapse:collapse}\n"
	"td,th{padding:.15em .6em;text-align:left;vertical-align:top;white-space:nowrap}\n"
	"td:last-child{white-space:pre-wrap;overflow-wrap:anywhere}\n"
	"tr:nth-child(even){background:#f4f4f4}\n"
	".leader{font-weight:bold} .error,.fault,.problem,.down{color:#b00} .warn{color:#850}\n"
	".incident{border:2px solid #b60}\n"
	".incident th{background:#fed;font-weight:normal;white-space:normal}\n"
	"figure{display:inline-block;width:34em;max-width:100%;margin:0 1em 1em 0}\n"
	"svg{font-size:11px} path{fill:none;stroke:currentColor;stroke-linecap:round}\n"
	".c0{color:#05d} .c1{color:#b60} .c2{color:#080}\n"
	".c3{color:#80b} .c4{color:#b00} .c5{color:#088}\n</style>\n";

static const struct chart {
	const char *title;
	enum metric metric;
	double scale;
} charts[] = {
	{"Writes per second", METRIC_WRITES, 1},
	{"Reads per second", METRIC_READS, 1},
	{"Write latency, p99, ms", METRIC_LATENCY_P99_MS, 1},
	{"Replication lag, ms", METRIC_LAG_MS, 1},
	{"Log sync, p99, ms", METRIC_SYNC_P99_MS, 1},
	{"Highest term", METRIC_TERM, 1},
	{"Network, kB/s", METRIC_NETWORK, 1e-3},
	{"Memory, MB", METRIC_RSS, 1e-6},
};

static void put_text(FILE *f, const char *text)
{
	for (struct slice s = slice_str(text); s.n > 0;) {
		uint32_t c;
		size_t n = utf8_next(s, &c);
		if (n == 0 || (c != '\n' && !display_is_plain(c)))
			fputs("&#xfffd;", f);
		else if (c < 128 && strchr("<>&\"'", (int)c))
			fprintf(f, "&#%u;", c);
		else
			fwrite(s.p, 1, n, f);
		n += n == 0;
		s = slice_of(s.p + n, s.n - n);
	}
}

static void put_element(FILE *f, const char *tag, const char *text)
{
	fprintf(f, "<%s>", tag);
	put_text(f, text);
	fprintf(f, "</%s>", tag);
}

static void put_time(FILE *f, uint64_t at_us, int digits)
{
	char time[CLOCK_TEXT_BYTES];

	clock_format(at_us, time);
	fprintf(f, "%.10s %.*s", time, digits, time + 11);
}

static unsigned colour_of(uint32_t node)
{
	return (node + COLOURS - 1) % COLOURS;
}

static void put_node(FILE *f, uint32_t id, const char *name)
{
	fprintf(f, "<b class=c%u>", colour_of(id));
	put_text(f, name);
	fputs("</b> ", f);
}

static void put_state(const struct cluster_view *now, FILE *f)
{
	char text[TROUBLE_TEXT_MAX];

	put_element(f, "h2", "State at the end");
	put_element(f, "p", now->verdict);
	fputs("\n<table id=nodes><tr><th>NODE<th>STATE<th>PROBLEM<th>LEADS\n", f);
	for (const struct cluster_node *node = now->nodes; node < now->nodes + now->n; node++) {
		fputs("<tr><td>", f);
		put_node(f, node->conf->id, node->conf->name);
		put_element(f, "td", node_state_name(node->state));
		put_element(f, "td", trouble_of(now, node, text));
		fputs("<td>", f);
		for (unsigned g = 0; g <= now->conf->shards; g++)
			if (cluster_leader(now, g) == node)
				fprintf(f, "%s ", group_label(g, text, sizeof text));
		fputs("</td>\n", f);
	}

	fputs("</table>\n", f);
}

static void fill_timeline(const struct incident_report *r, struct incident_timeline *t)
{
	unsigned group;

	*t = (struct incident_timeline){.from_us = r->from_us,
					.to_us = r->to_us,
					.no_quorum =
						quorum_of_cluster(r->now, &group) == QUORUM_LOST};
	for (; t->n < model_events(r->model); t->n++)
		t->events[t->n] = model_event(r->model, t->n);
	for (uint32_t i = 0; i < r->now->n; i++) {
		const struct cluster_node *node = &r->now->nodes[i];
		if (node->state != NODE_UP || node_has_problem(node, "no_leader"))
			t->absent[t->absent_n++] = node->conf->name;
	}
}

static void put_incident(FILE *f, size_t number, const struct incident *in)
{
	struct buf text;

	buf_init(&text, CELL_BYTES_MAX);
	summary_put_period(&text, in);
	fprintf(f, "<b>Incident %zu, %s:</b> ", number, buf_str(&text));
	buf_clear(&text);
	summary_put_incident(&text, in);
	put_text(f, buf_str(&text));
	fputc('\n', f);
	buf_done(&text);
}

static void put_summary(const struct incident_report *r, const struct incident_timeline *t, FILE *f)
{
	struct incident in;
	struct buf text;
	size_t n = 0;

	for (size_t at = 0; incident_next(t, at, &in); at = in.end)
		n++;
	fputs("<h2>Summary</h2>\n<ul id=summary>\n", f);
	if (n == 0)
		fputs("<li>The logs show no incident in this period.\n", f);
	if (n > INCIDENTS_SHOWN)
		fprintf(f, "<li>The timeline has %zu incidents. These are the latest.\n", n);
	for (size_t at = 0, number = 1; incident_next(t, at, &in); at = in.end, number++) {
		if (number + INCIDENTS_SHOWN <= n)
			continue;
		fputs("<li>", f);
		put_incident(f, number, &in);
	}

	buf_init(&text, CELL_BYTES_MAX);
	summary_put_open(&text, r->now);
	fputs("<li><b>Still open:</b> ", f);
	put_text(f, buf_str(&text));
	buf_clear(&text);
	summary_put_missing(&text, r);
	fputs("\n<li><b>Missing from this report:</b> ", f);
	put_text(f, buf_str(&text));
	fputs("\n</ul>\n", f);
	buf_done(&text);
}

static void put_events(const struct incident_timeline *t, size_t first, size_t end, FILE *f)
{
	for (size_t i = first; i < end; i++) {
		const struct model_event *e = t->events[i];
		fprintf(f, "<tr class=%s><td>", event_kind_name(e->kind));
		put_time(f, e->at_us, 12);
		put_element(f, "td", event_kind_name(e->kind));
		put_element(f, "td", e->text);
		fputc('\n', f);
	}
}

static void put_timeline(const struct incident_timeline *t, FILE *f)
{
	struct incident in;
	size_t at = 0;

	fputs("<h2>Timeline</h2>\n<table id=timeline>\n", f);
	for (size_t number = 1; incident_next(t, at, &in); at = in.end, number++) {
		put_events(t, at, in.first, f);
		fputs("<tbody class=incident><tr><th colspan=3>", f);
		put_incident(f, number, &in);
		put_events(t, in.first, in.end, f);
		fputs("</tbody>\n", f);
	}

	put_events(t, at, t->n, f);
	fputs(t->n ? "</table>\n" : "</table><p>The logs have no events in this period.\n", f);
}

/* Shades the time without data, and marks the failovers. */
static void put_background(const struct incident_report *r, FILE *f)
{
	uint64_t span_us = r->to_us - r->from_us;

	for (int x = 0, from = 0; x <= POINTS; x++) {
		if (x < POINTS &&
		    !model_knows(r->model, r->from_us + span_us * (uint64_t)x / POINTS))
			continue;
		if (x > from)
			fprintf(f, "<rect class=unknown x=%d width=%d height=%d fill='#ddd'/>",
				from, x - from, HEIGHT);
		from = x + 1;
	}

	for (size_t i = model_events_until(r->model, r->from_us); i < model_events(r->model); i++) {
		const struct model_event *e = model_event(r->model, i);
		if (e->kind != EVENT_LEADER)
			continue;
		fprintf(f, "<path d='M%.1f 0v%d' stroke-dasharray='2 4'>",
			(double)(e->at_us - r->from_us) * POINTS / (double)span_us, HEIGHT);
		put_element(f, "title", e->text);
		fputs("</path>", f);
	}
}

static void put_chart(const struct incident_report *r, const struct chart *c, FILE *f)
{
	double values[POINTS], top = 0;

	fprintf(f, "<figure><figcaption>%s ", c->title);
	for (size_t i = 0; i < model_nodes(r->model); i++) {
		put_node(f, model_node(r->model, i)->id, model_node(r->model, i)->name);
		model_series(r->model, i, c->metric, -1, r->from_us, r->to_us, POINTS, values);
		for (int x = 0; x < POINTS; x++)
			top = fmax(top, values[x]);
	}

	top = fmax(1, ceil(top * c->scale));
	fprintf(f, "</figcaption><svg viewBox='-50 -8 %d %d'>", POINTS + 54, HEIGHT + 26);
	put_background(r, f);
	fprintf(f,
		"<path d='M0 0V%dH%d' color='#999'/><g text-anchor=end><text x=-4 "
		"y=4>%.0f</text><text x=-4 y=%d>0</text><text x=%d y=%d>",
		HEIGHT, POINTS, top, HEIGHT, POINTS, HEIGHT + 14);
	put_time(f, r->to_us, 8);
	fprintf(f, "</text></g><text y=%d>", HEIGHT + 14);
	put_time(f, r->from_us, 8);
	fputs("</text>\n", f);
	for (size_t i = 0; i < model_nodes(r->model); i++) {
		model_series(r->model, i, c->metric, -1, r->from_us, r->to_us, POINTS, values);
		fprintf(f, "<path class=c%u stroke-width=1.5 d='",
			colour_of(model_node(r->model, i)->id));
		for (int x = 0; x < POINTS; x++) {
			bool begins = x == 0 || isnan(values[x - 1]);
			if (!isnan(values[x]))
				fprintf(f, "%c%d %.1f%s", begins ? 'M' : 'L', x,
					HEIGHT * (1 - values[x] * c->scale / top),
					begins ? "h0" : "");
		}

		fputs("'/>\n", f);
	}

	fputs("</svg></figure>\n", f);
}

static void put_rows(FILE *f, const char *id, const struct field *fields, const json_t *rows,
		     size_t most)
{
	struct buf cell;

	buf_init(&cell, CELL_BYTES_MAX);
	fprintf(f, "\n<table id=%s><tr>", id);
	for (const struct field *k = fields; k->key; k++)
		put_element(f, "th", k->title);
	for (size_t i = 0; i < json_array_size(rows) && i < most; i++) {
		const json_t *row = json_array_get(rows, i);
		if (json_field_text(row, "error")[0])
			continue;
		fputs("\n<tr class='", f);
		put_text(f, json_field_text(row, "level"));
		fputs("'>", f);
		for (const struct field *k = fields; k->key; k++) {
			buf_clear(&cell);
			field_put(&cell, k, row);
			put_element(f, "td", buf_str(&cell));
		}
	}

	fputs("</table>\n", f);
	buf_done(&cell);
}

static void put_statements(const struct incident_report *r, FILE *f)
{
	put_element(f, "h2", "Most expensive statements");
	if (!r->statements) {
		fputs("<p class=warn>The statements are missing: ", f);
		put_text(f, r->statements_error.text);
		return;
	}

	put_element(f, "p", "Since the nodes started or the statistics were reset.");
	for (size_t i = 0; i < json_array_size(r->statements); i++) {
		const json_t *row = json_array_get(r->statements, i);
		if (!json_field_text(row, "error")[0])
			continue;
		fputs("<p class=warn>The statements of ", f);
		put_text(f, json_field_text(row, "node"));
		fputs(" are missing: ", f);
		put_text(f, json_field_text(row, "error"));
	}

	put_rows(f, "statements", observe_statement_fields + 1, r->statements, STATEMENTS_MAX);
}

static void put_log(FILE *f, const char *id, const char *title, const json_t *result)
{
	put_element(f, "h2", title);
	put_element(f, "p", json_field_text(result, "summary"));
	put_rows(f, id, search_log_fields, json_object_get(result, "matches"), SIZE_MAX);
}

void incident_report_write(const struct incident_report *r, FILE *f)
{
	char title[CONF_ID_MAX + 32];
	struct incident_timeline timeline;

	fill_timeline(r, &timeline);
	snprintf(title, sizeof title, "drover report: %s", r->now->conf->id);
	fputs(head, f);
	put_element(f, "title", title);
	put_element(f, "h1", title);
	fputs("\n<p>", f);
	put_time(f, r->from_us, 8);
	fputs(" to ", f);
	put_time(f, r->to_us, 8);
	fputs(" UTC\n", f);
	put_summary(r, &timeline, f);
	put_state(r->now, f);
	put_timeline(&timeline, f);
	fputs("<h2>Graphs</h2><p>Grey: no data. Dashed lines: changes of leader.</p>\n", f);
	for (size_t i = 0; i < sizeof charts / sizeof charts[0]; i++)
		put_chart(r, &charts[i], f);
	put_statements(r, f);
	put_log(f, "warnings", "Warnings and errors", r->warnings);
	put_log(f, "log", "Log", r->lines);
}
