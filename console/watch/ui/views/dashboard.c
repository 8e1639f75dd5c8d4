/* Shows values of the cluster over time: a grid of graphs, any of which can be enlarged. */
#include "console/watch/ui/drawing/digits.h"
#include "console/watch/ui/views/plot.h"
#include "console/watch/ui/ui.h"

#include <curses.h>
#include <math.h>
#include <stdio.h>

#define GRID_H_MIN 9 /* height of a graph in the grid */
#define GRID_W_MIN 30
#define LARGE_H_MIN 11 /* height of a graph with large digits */
#define GRID_W_GOOD 60 /* width per graph that allows three in a row */

struct part {
	enum metric metric;
	enum graph_unit unit, scale;
	const char *name; /* shown before its number */
};

/* A graph with two parts shows each for the whole cluster, and one line for each node when
 * enlarged. A graph with one part always has one line for each node. */
static const struct tile {
	const char *title;
	size_t parts_n;
	bool sum; /* show the sum over all nodes; otherwise the largest value */
	struct part parts[2];
} tiles[] = {
	{"Throughput",
	 2,
	 true,
	 {{METRIC_WRITES, GRAPH_RATE, GRAPH_COUNT, "writes"},
	  {METRIC_READS, GRAPH_RATE, GRAPH_COUNT, "reads"}}},
	{"Commits",
	 2,
	 false,
	 {{METRIC_COMMIT_P50_MS, GRAPH_MS, GRAPH_MS, "p50"},
	  {METRIC_COMMIT_P99_MS, GRAPH_MS, GRAPH_MS, "p99"}}},
	{"Replication lag", 1, false, {{METRIC_LAG_MS, GRAPH_MS, GRAPH_MS, ""}}},
	{"Log sync p99", 1, false, {{METRIC_SYNC_P99_MS, GRAPH_MS, GRAPH_MS, ""}}},
	{"Network", 1, true, {{METRIC_NETWORK, GRAPH_BYTES_RATE, GRAPH_BYTES, ""}}},
	{"Memory", 1, false, {{METRIC_RSS, GRAPH_BYTES, GRAPH_BYTES, ""}}},
};
#define TILES (sizeof tiles / sizeof tiles[0])

static const enum style part_styles[2] = {STYLE_LEADER, STYLE_WARN};

struct dashboard {
	size_t chosen; /* < TILES */
	size_t first;  /* the first visible one in the grid */
	size_t across, shown;
	bool large, blocks;
	struct pane places[TILES]; /* from the last drawing, for clicks */
	struct series series[METRICS][CONF_NODES_MAX];
	double sums[2][TIMELINE_PIECES_MAX];
};

static enum graph_ink ink_of(const struct dashboard *d)
{
	return !pane_utf8() ? GRAPH_ASCII : d->blocks ? GRAPH_BLOCKS : GRAPH_BRAILLE;
}

static bool is_wanted(const struct ui *ui, size_t i)
{
	return i < CONF_NODES_MAX && (!ui->selected || (i < 64 && ui->selected >> i & 1));
}

static const double *values_of(struct ui *ui, struct dashboard *d, size_t i, enum metric metric,
			       const struct timeline *t)
{
	return series_take(&d->series[metric][i], ui->model, i, metric, -1, t);
}

/* Combines all nodes into one line. An interval without any known value is a gap. */
static void gather(struct ui *ui, struct dashboard *d, const struct part *part, bool sum,
		   const struct timeline *t, double *ret_values)
{
	size_t nodes = model_nodes(ui->model);

	for (int k = 0; k < t->n; k++)
		ret_values[k] = NAN;
	for (size_t i = 0; i < nodes; i++) {
		if (!is_wanted(ui, i))
			continue;
		const double *values = values_of(ui, d, i, part->metric, t);
		for (int k = 0; k < t->n; k++) {
			if (isnan(ret_values[k]))
				ret_values[k] = values[k];
			else if (!isnan(values[k]))
				ret_values[k] = sum ? ret_values[k] + values[k]
						    : fmax(ret_values[k], values[k]);
		}
	}
}

/* Returns the sign of the n-th line, for terminals without colours: "a", "b" ... */
static char sign_of(size_t n)
{
	return (char)(n < 26 ? 'a' + n : '+');
}

/* Draws the sign that distinguishes a node's line from the others. */
static int draw_sign(struct pane p, int x, enum style style, size_t n)
{
	if (style_is_mono())
		return pane_printf(p, 0, x, style, "%c", sign_of(n));
	return pane_glyph(p, 0, x, style, GLYPH_FULL);
}

/* Makes one line for each node and returns their number. ret_now: the newest sum or maximum. */
static size_t lines_of(struct ui *ui, struct dashboard *d, const struct part *part, bool sum,
		       const struct timeline *t, struct graph_line *ret_lines, double *ret_now)
{
	size_t nodes = model_nodes(ui->model), n = 0;

	*ret_now = NAN;
	for (size_t i = 0; i < nodes; i++) {
		if (!is_wanted(ui, i))
			continue;
		const double *values = values_of(ui, d, i, part->metric, t);
		double now = values[t->n - 1];
		if (isnan(*ret_now))
			*ret_now = now;
		else if (!isnan(now))
			*ret_now = sum ? *ret_now + now : fmax(*ret_now, now);
		ret_lines[n] = (struct graph_line){
			values, style_of_node(model_node(ui->model, i)->id), false, sign_of(n)};
		n++;
	}
	return n;
}

static int draw_value(struct pane p, int x, enum style style, const char *name, const char *value)
{
	if (name[0])
		x = pane_printf(p, 0, x, STYLE_DIM, "%s ", name);
	return pane_put(p, 0, x, style, value) + 1;
}

static int draw_title(struct pane p, const char *title, bool chosen)
{
	return pane_printf(p, 0, 0, chosen ? STYLE_CURSOR : STYLE_HEAD, " %s ", title);
}

/* Draws the newest values of the parts after the title, in large digits if there is room. Returns
 * the number of rows used. */
static int draw_values(struct pane p, int x, const struct part *parts, size_t n, const double *now,
		       const enum style *styles)
{
	char texts[2][24];
	int width = x + 1, small = x - 1;

	for (size_t i = 0; i < n; i++) {
		graph_measured(now[i], parts[i].unit, texts[i], sizeof texts[i]);
		width += digits_width(texts[i], parts[i].name) + (i ? 2 : 0);
		small += pane_width(parts[i].name) + pane_width(texts[i]) + 2;
	}
	if (p.h < LARGE_H_MIN || width > p.w || !pane_utf8()) {
		for (size_t i = 0; i < n; i++)
			x = draw_value(p, x, styles[i], small > p.w ? "" : parts[i].name, texts[i]);
		return 1;
	}
	x++;
	for (size_t i = 0; i < n; i++)
		x = digits_put(p, 0, x, styles[i], texts[i], parts[i].name) + 2;
	return DIGITS_H;
}

static void draw_tile(struct ui *ui, struct dashboard *d, size_t at, struct pane p)
{
	static const enum style strong = STYLE_STRONG;
	const struct tile *tile = &tiles[at];
	struct graph_line lines[PLOT_LINES_MAX];
	int events[TIMELINE_PIECES_MAX];
	struct timeline t = plot_timeline(p, ink_of(d), ui->at_us, ui->span_us);
	size_t n = tile->parts_n;
	double now[2];

	if (n == 1) {
		n = lines_of(ui, d, &tile->parts[0], tile->sum, &t, lines, &now[0]);
	} else {
		for (size_t i = 0; i < n; i++) {
			gather(ui, d, &tile->parts[i], tile->sum, &t, d->sums[i]);
			/* An area and a line can be distinguished without colours. */
			lines[i] = (struct graph_line){d->sums[i], part_styles[i], i == 0, 0};
			now[i] = d->sums[i][t.n - 1];
		}
	}
	int x = draw_title(p, tile->title, at == d->chosen);
	int y = draw_values(p, x, tile->parts, tile->parts_n, now,
			    tile->parts_n == 1 ? &strong : part_styles);
	timeline_events(&t, ui->model, -1, events);
	plot_draw(pane_part(p, y, 0, p.h - y, p.w), ink_of(d), &t, events, lines, n,
		  tile->parts[0].scale);
}

/* Draws one part over the whole width, with the value of each node. */
static void draw_large(struct ui *ui, struct dashboard *d, const struct tile *tile,
		       const struct part *part, struct pane p)
{
	struct graph_line lines[PLOT_LINES_MAX];
	int events[TIMELINE_PIECES_MAX];
	struct pane below = pane_part(p, 1, 0, p.h - 1, p.w);
	struct timeline t = plot_timeline(below, ink_of(d), ui->at_us, ui->span_us);
	size_t nodes = model_nodes(ui->model), n = 0;
	double now;
	char value[24];

	lines_of(ui, d, part, tile->sum, &t, lines, &now);
	int x = draw_title(p, tile->title, true);
	graph_measured(now, part->unit, value, sizeof value);
	x = draw_value(p, x, STYLE_STRONG, part->name, value) + 1;
	for (size_t i = 0; i < nodes; i++) {
		if (!is_wanted(ui, i))
			continue;
		graph_measured(lines[n].values[t.n - 1], part->unit, value, sizeof value);
		x = draw_sign(p, x, lines[n].style, n);
		x = pane_printf(p, 0, x, lines[n].style, " %s ", model_node(ui->model, i)->name);
		x = pane_put(p, 0, x, STYLE_PLAIN, value) + 2;
		n++;
	}
	timeline_events(&t, ui->model, -1, events);
	plot_draw(below, ink_of(d), &t, events, lines, n, part->scale);
}

/* Explains which node each line and sign belongs to. */
static void draw_legend(const struct ui *ui, const struct dashboard *d, struct pane p)
{
	static const struct {
		int kind;
		const char *name;
	} signs[] = {{EVENT_LEADER, "leader"},
		     {EVENT_ELECTION, "election"},
		     {EVENT_FAULT, "fault"},
		     {EVENT_DOWN, "down"}};
	size_t nodes = model_nodes(ui->model), n = 0;
	char more[32] = "";
	int x = 1;

	if (!d->large && d->shown < TILES)
		snprintf(more, sizeof more, "%zu-%zu of %zu", d->first + 1, d->first + d->shown,
			 TILES);
	struct pane left = pane_part(p, 0, 0, 1, p.w - pane_width(more) - 2);
	for (size_t i = 0; i < nodes; i++) {
		const struct model_node *node = model_node(ui->model, i);
		if (!is_wanted(ui, i))
			continue;
		x = draw_sign(left, x, style_of_node(node->id), n++) + 1;
		x = pane_put(left, 0, x, style_of_node(node->id), node->name) + 2;
	}
	for (size_t i = 0; i < sizeof signs / sizeof signs[0]; i++) {
		enum style style;
		enum glyph glyph;
		timeline_sign(signs[i].kind, &style, &glyph);
		x = pane_glyph(left, 0, x, style, glyph) + 1;
		x = pane_put(left, 0, x, STYLE_DIM, signs[i].name) + 2;
	}
	pane_put(p, 0, p.w - pane_width(more) - 1, STYLE_DIM, more);
}

static void draw(struct ui *ui, void *state, struct pane p)
{
	struct dashboard *d = state;
	struct pane grid = pane_part(p, 1, 0, p.h - 1, p.w);
	const struct tile *chosen = &tiles[d->chosen];
	int down = grid.h / GRID_H_MIN > 0 ? grid.h / GRID_H_MIN : 1;

	if (ui_knows_nobody(ui, p))
		return;
	d->across = p.w >= 3 * GRID_W_GOOD ? 3 : p.w >= 2 * GRID_W_MIN ? 2 : 1;
	size_t needed = (TILES + d->across - 1) / d->across;
	if ((size_t)down > needed)
		down = (int)needed;
	d->shown = d->across * (size_t)down < TILES ? d->across * (size_t)down : TILES;
	/* Scrolls by whole rows until the chosen graph is visible. */
	while (d->chosen < d->first)
		d->first -= d->across < d->first ? d->across : d->first;
	while (d->chosen >= d->first + d->shown)
		d->first += d->across;
	d->first -= d->first % d->across;
	draw_legend(ui, d, pane_part(p, 0, 0, 1, p.w));
	for (size_t i = 0; i < TILES; i++)
		d->places[i] = (struct pane){0};
	if (d->large) {
		int each = grid.h / (int)chosen->parts_n;
		for (size_t i = 0; i < chosen->parts_n; i++)
			draw_large(ui, d, chosen, &chosen->parts[i],
				   pane_part(grid, (int)i * each, 0, each, grid.w));
		return;
	}
	int h = grid.h / down, w = grid.w / (int)d->across;
	for (size_t i = 0; i < d->shown && d->first + i < TILES; i++) {
		int y = (int)(i / d->across) * h, x = (int)(i % d->across) * w;
		d->places[d->first + i] = pane_part(p, 1 + y, x, h, w);
		draw_tile(ui, d, d->first + i, pane_part(grid, y, x, h, w - 1));
	}
}

static void go(struct dashboard *d, int by)
{
	int to = (int)d->chosen + by;

	if (to >= 0 && to < (int)TILES)
		d->chosen = (size_t)to;
}

static void go_left(struct ui *ui, void *state)
{
	(void)ui;
	go(state, -1);
}

static void go_right(struct ui *ui, void *state)
{
	(void)ui;
	go(state, 1);
}

/* If a graph is enlarged, every direction leads to its neighbour. */
static void go_up(struct ui *ui, void *state)
{
	struct dashboard *d = state;

	(void)ui;
	go(d, d->large ? -1 : -(int)d->across);
}

static void go_down(struct ui *ui, void *state)
{
	struct dashboard *d = state;

	(void)ui;
	go(d, d->large ? 1 : (int)d->across);
}

static void enlarge(struct ui *ui, void *state)
{
	struct dashboard *d = state;

	(void)ui;
	d->large = !d->large;
}

static void change_ink(struct ui *ui, void *state)
{
	struct dashboard *d = state;

	(void)ui;
	d->blocks = !d->blocks;
}

static bool back(struct ui *ui, void *state)
{
	struct dashboard *d = state;
	bool was = d->large;

	(void)ui;
	d->large = false;
	return was;
}

static void click(struct ui *ui, void *state, int y, int x, bool twice)
{
	struct dashboard *d = state;

	(void)ui;
	for (size_t i = 0; i < TILES && !d->large; i++) {
		struct pane at = d->places[i];
		if (y >= at.y && y < at.y + at.h && x >= at.x && x < at.x + at.w)
			d->chosen = i;
	}
	if (twice)
		d->large = !d->large;
}

static const struct key keys[] = {
	{KEY_RETURN, "Enter", "enlarge", "enlarge the graph, with a line per node; Esc: back",
	 enlarge, NULL, 0},
	{KEY(KEY_LEFT), "Left", NULL, "previous graph", go_left, NULL, 0},
	{KEY(KEY_RIGHT), "Arrows", "choose", "next graph; some may be off screen", go_right, NULL,
	 0},
	{KEY(KEY_UP), "Up", NULL, "the graph above", go_up, NULL, 0},
	{KEY(KEY_DOWN), "Down", NULL, "the graph below", go_down, NULL, 0},
	{'b', NULL, "blocks", "draw graphs with blocks, for fonts without braille", change_ink,
	 NULL, 0},
	{0},
};

const struct view view_dashboard = {
	.name = "dashboard",
	.title = "Dashboard",
	.short_title = "Dash",
	.state_bytes = sizeof(struct dashboard),
	.draw = draw,
	.back = back,
	.click = click,
	.keys = keys,
};
