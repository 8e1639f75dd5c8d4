/* Shows the load test that runs on this machine: its rate and latency over time, and each worker.
 */
#include "console/watch/ui/drawing/list.h"
#include "console/watch/ui/list_keys.h"
#include "console/watch/ui/ui.h"
#include "console/watch/ui/views/plot.h"

#include <math.h>
#include <string.h>

#define NAME_W 12
#define STATE_W 10
#define NUMBER_W 11
#define GRAPH_H_MIN 5
#define GRAPH_H_MAX 12

struct load_view {
	struct list list;
	double values[3][TIMELINE_PIECES_MAX];
};

static void draw_numbers(struct pane p, const struct load_sample *s)
{
	char per_s[24], rows[24], p99[24];

	graph_measured(s->per_s, GRAPH_RATE, per_s, sizeof per_s);
	graph_number((double)s->rows, GRAPH_COUNT, rows, sizeof rows);
	graph_measured(s->p99_ms, GRAPH_MS, p99, sizeof p99);
	int x = pane_put(p, 0, 0, STYLE_HEAD, s->mixed ? "Reads and updates" : "Filling tables") +
		2;
	x = pane_printf(p, 0, x, STYLE_STRONG, "%s", per_s) + 2;
	x = pane_put(p, 0, x, STYLE_DIM, "p99") + 1;
	x = pane_put(p, 0, x, STYLE_STRONG, p99) + 2;
	x = pane_put(p, 0, x, STYLE_DIM, "rows") + 1;
	x = pane_put(p, 0, x, STYLE_PLAIN, rows) + 2;
	x = pane_put(p, 0, x, STYLE_DIM, "errors") + 1;
	pane_printf(p, 0, x, s->errors ? STYLE_BAD : STYLE_PLAIN, "%llu",
		    (unsigned long long)s->errors);
}

static void take(const struct ui *ui, enum load_metric metric, const struct timeline *t,
		 double *values)
{
	uint64_t last_us = t->from_us + (uint64_t)(t->n - 1) * t->piece_us;

	model_load_series(ui->model, metric, t->from_us, last_us, (size_t)t->n - 1, values);
	model_load_series(ui->model, metric, last_us, t->at_us + 1, 1, values + t->n - 1);
}

static void draw_graph(struct ui *ui, struct load_view *l, struct pane p, bool latency)
{
	enum graph_ink ink = pane_utf8() ? GRAPH_BRAILLE : GRAPH_ASCII;
	struct timeline t = plot_timeline(p, ink, ui->at_us, ui->span_us);
	int events[TIMELINE_PIECES_MAX];
	struct graph_line lines[2] = {{l->values[0], STYLE_GOOD, true, 0}};
	struct pane below = pane_part(p, 1, 0, p.h - 1, p.w);

	if (latency) {
		take(ui, LOAD_P99_MS, &t, l->values[1]);
		take(ui, LOAD_P50_MS, &t, l->values[2]);
		lines[0] = (struct graph_line){l->values[2], STYLE_GOOD, true, 0};
		lines[1] = (struct graph_line){l->values[1], STYLE_WARN, false, 0};
		int x = pane_put(p, 0, 0, STYLE_HEAD, "Latency") + 1;
		x = pane_put(p, 0, x, STYLE_GOOD, "p50") + 1;
		pane_put(p, 0, x, STYLE_WARN, "p99 of the slowest");
	} else {
		take(ui, LOAD_PER_S, &t, l->values[0]);
		pane_put(p, 0, 0, STYLE_HEAD, "All workers, per second");
	}
	timeline_events(&t, ui->model, -1, events);
	plot_draw(below, ink, &t, events, lines, latency ? 2 : 1, latency ? GRAPH_MS : GRAPH_COUNT);
}

static enum style style_of_state(const char *state)
{
	if (strcmp(state, "failed") == 0 || strcmp(state, "missing") == 0)
		return STYLE_BAD;
	return strcmp(state, "done") == 0 ? STYLE_GOOD : STYLE_PLAIN;
}

static void draw_worker(struct pane p, int y, const struct load_worker *w)
{
	const struct {
		double value;
		enum graph_unit unit;
	} cells[] = {{(double)w->rows, GRAPH_COUNT},
		     {w->per_s, GRAPH_COUNT},
		     {w->p50_ms, GRAPH_MS},
		     {w->p99_ms, GRAPH_MS},
		     {(double)w->errors, GRAPH_COUNT}};
	char text[24];

	pane_cell(p, y, 0, NAME_W, false, STYLE_PLAIN, w->name);
	pane_cell(p, y, NAME_W, STATE_W, false, style_of_state(w->state), w->state);
	for (int i = 0; i < 5; i++) {
		bool bad = i == 4 && w->errors;
		graph_measured(cells[i].value, cells[i].unit, text, sizeof text);
		pane_cell(p, y, NAME_W + STATE_W + i * NUMBER_W, NUMBER_W - 1, true,
			  bad ? STYLE_BAD : STYLE_PLAIN, text);
	}
}

static bool passes(const char *filter, const struct load_worker *w)
{
	return list_keys_match(filter, w->name) || list_keys_match(filter, w->state);
}

static void draw_workers(struct load_view *l, struct pane p, const struct load_sample *s,
			 const char *filter)
{
	static const char *const titles[] = {"ROWS", "A SECOND", "P50", "P99", "ERRORS"};

	pane_cell(p, 0, 0, NAME_W, false, STYLE_HEAD, "WORKER");
	pane_cell(p, 0, NAME_W, STATE_W, false, STYLE_HEAD, "STATE");
	for (int i = 0; i < 5; i++)
		pane_cell(p, 0, NAME_W + STATE_W + i * NUMBER_W, NUMBER_W - 1, true, STYLE_HEAD,
			  titles[i]);
	size_t n = 0;
	for (size_t i = 0; i < s->n; i++)
		n += passes(filter, &s->workers[i]);
	list_fit(&l->list, n, p.h > 1 ? (size_t)p.h - 1 : 0);
	for (size_t i = 0, row = 0; i < s->n; i++)
		if (passes(filter, &s->workers[i]) && row++ >= l->list.top)
			draw_worker(p, (int)(row - l->list.top), &s->workers[i]);
}

static void draw(struct ui *ui, void *state, struct pane p)
{
	struct load_view *l = state;
	const struct load_sample *s = model_load(ui->model, ui->at_us);

	if (!model_has_load(ui->model)) {
		pane_put(p, 1, 2, STYLE_PLAIN, "No load test is running on this machine.");
		pane_put(p, 2, 2, STYLE_DIM, "'drover load run' starts one, and it is shown here.");
		return;
	}
	if (s)
		draw_numbers(p, s);
	else
		pane_put(p, 0, 0, STYLE_DIM, "No load test was running at this time.");
	/* The graphs get the rows that the workers' table leaves, within their height limits. */
	int rows = s ? (int)s->n + 2 : 0, side = p.w >= 100, h = (p.h - 2 - rows) / (side ? 1 : 2);
	h = h < GRAPH_H_MIN ? GRAPH_H_MIN : h > GRAPH_H_MAX ? GRAPH_H_MAX : h;
	int w = side ? p.w / 2 : p.w;
	draw_graph(ui, l, pane_part(p, 2, 0, h, w - side), false);
	draw_graph(ui, l, pane_part(p, side ? 2 : 2 + h, side ? w : 0, h, w), true);
	int y = 2 + h * (side ? 1 : 2) + 1;
	if (s)
		draw_workers(l, pane_part(p, y, 0, p.h - y, p.w), s, ui_filter(ui, l));
}

static bool press(struct ui *ui, void *state, unsigned key)
{
	struct load_view *l = state;

	(void)ui;
	return list_scroll(&l->list, key, false);
}

static bool there(const struct ui *ui)
{
	return model_has_load(ui->model);
}

static json_t *rows_of(struct ui *ui, void *state, size_t *ret_cursor)
{
	const struct load_sample *s = model_load(ui->model, ui->at_us);
	json_t *rows = json_array();

	(void)ret_cursor;
	for (size_t i = 0; s && i < s->n; i++) {
		const struct load_worker *w = &s->workers[i];
		if (passes(ui_filter(ui, state), w))
			json_array_append_new(rows, json_pack("{s:s,s:s,s:I,s:o?,s:o?,s:o?,s:I}",
							      "worker", w->name, "state", w->state,
							      "rows", (json_int_t)w->rows, "per_s",
							      json_real(w->per_s), "p50_ms",
							      json_real(w->p50_ms), "p99_ms",
							      json_real(w->p99_ms), "errors",
							      (json_int_t)w->errors));
	}
	return rows;
}

static const struct key keys[] = {LIST_KEYS(NULL), {0}};

const struct view view_load = {
	.name = "load",
	.title = "Load",
	.state_bytes = sizeof(struct load_view),
	.draw = draw,
	.press = press,
	.there = there,
	.rows = rows_of,
	.keys = keys,
};
