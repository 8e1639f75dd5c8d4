/* Shows each node's write latency (sample_latency_ms) as a heat map over time, with the
 * distribution in each interval if there is space. A cursor moves along the time; the numbers on
 * the right are those at the cursor. */
#include "console/watch/ui/ui.h"
#include "console/watch/ui/views/heat.h"
#include "console/watch/ui/views/timeline.h"

#include "common/clock.h"

#include <curses.h>
#include <math.h>

#define NAME_W 9
#define SCALE_W 8
#define NUMBERS_W 18
#define ROWS_MAX 24
#define SHARE_MIN 0.003 /* minimum fraction of commits to be shown */

struct latency {
	uint64_t cursor_us; /* 0: the newest moment */
	size_t first;	    /* the first visible node */
	size_t shown;
	struct timeline line;
	int map_x; /* of the last drawing, for clicks */
	bool busy[CONF_NODES_MAX];
	struct series p50[CONF_NODES_MAX], p99[CONF_NODES_MAX];
};

static void draw_legend(struct pane p, int rows)
{
	int x = pane_put(p, 0, 0, STYLE_HEAD, "Write latency") + 2;

	/* Without colours, tall graphs need no colour legend: their axis shows the latency. */
	bool hot = rows == 1 || !heat_is_plain();
	if (hot)
		x = pane_put(p, 0, x, STYLE_DIM, "0.1 ms ");
	int steps = p.w < 76 ? STYLE_HEATS : 2 * STYLE_HEATS;
	for (int i = 0; i < steps && hot; i++) {
		double heat = (i + 0.5) / steps;
		struct graph_cell cell = heat_cell(rows > 1 ? 1 : heat, heat);
		pane_char(p, 0, x++, cell.style, cell.c);
	}
	if (hot)
		x = pane_put(p, 0, x, STYLE_DIM, " 1 s") + 2;
	if (rows > 1) {
		x = pane_put(p, 0, x, STYLE_DIM, "few ");
		for (int i = 0; i < 4; i++) {
			struct graph_cell cell = heat_cell((i + 0.5) / 4, 0.4);
			pane_char(p, 0, x++, cell.style, cell.c);
		}
		pane_put(p, 0, x, STYLE_DIM, " many");
	} else {
		pane_put(p, 0, x, STYLE_DIM, "p99");
	}
	pane_cell(p, 0, p.w - NUMBERS_W, 8, true, STYLE_HEAD, "p50");
	pane_cell(p, 0, p.w - NUMBERS_W + 9, 8, true, STYLE_HEAD, "p99");
}

/* Draws one column of a node: its distribution over `rows`, or only its p99. */
static void draw_column(struct pane map, int y, int x, int rows, double p50, double p99)
{
	double shares[ROWS_MAX];

	if (rows == 1) {
		struct graph_cell cell =
			heat_cell(p99 > 0 ? fmax(heat_of(p99), 0.01) : 0, heat_of(p99));
		pane_char(map, y, x, cell.style, cell.c);
		return;
	}
	heat_shares(p50, p99, rows, shares);
	for (int i = 0; i < rows; i++) {
		/* Small fractions are the interesting ones, so they are shown stronger. */
		double level = shares[i] < SHARE_MIN ? 0 : sqrt(shares[i]);
		struct graph_cell cell = heat_cell(level, (i + 0.5) / rows);
		if (cell.c != ' ')
			pane_char(map, y + rows - 1 - i, x, cell.style, cell.c);
	}
}

/* Labels four decades, each a quarter of the rows. */
static void draw_scale(struct pane p, int y, int rows)
{
	char text[24];

	for (int i = 0; i < rows; i += rows / 4) {
		graph_number(heat_edge_ms(i, rows), GRAPH_MS, text, sizeof text);
		pane_cell(p, y + rows - 1 - i, NAME_W, SCALE_W - 1, true, STYLE_DIM, text);
	}
}

static const double *p99_of(struct ui *ui, struct latency *l, size_t i)
{
	return series_take(&l->p99[i], ui->model, i, METRIC_LATENCY_P99_MS, -1, &l->line);
}

static void draw_node(struct ui *ui, struct latency *l, size_t i, struct pane p, struct pane map,
		      int y, int rows, int cursor)
{
	const struct model_node *node = model_node(ui->model, i);
	const double *p50 =
		series_take(&l->p50[i], ui->model, i, METRIC_LATENCY_P50_MS, -1, &l->line);
	const double *p99 = p99_of(ui, l, i);
	char text[24];

	pane_cell(p, y, 0, NAME_W - 1, false, style_of_node(node->id), node->name);
	if (l->busy[i] && rows > 1)
		draw_scale(p, y, rows);
	for (int x = 0; x < l->line.n; x++)
		draw_column(map, y, x, rows, p50[x], p99[x]);
	if (!l->busy[i])
		pane_put(map, y, 0, STYLE_DIM, "no writes");
	graph_measured(p50[cursor], GRAPH_MS, text, sizeof text);
	pane_cell(p, y, p.w - NUMBERS_W, 8, true, STYLE_PLAIN, text);
	graph_measured(p99[cursor], GRAPH_MS, text, sizeof text);
	pane_cell(p, y, p.w - NUMBERS_W + 9, 8, true, STYLE_STRONG, text);
}

/* Draws the times of events, and describes the one at the cursor. */
static void draw_events(struct ui *ui, const struct latency *l, struct pane p, struct pane map,
			int y, int cursor)
{
	int events[TIMELINE_PIECES_MAX];
	uint64_t end_us = timeline_end(&l->line, cursor);
	char when[32];

	timeline_events(&l->line, ui->model, -1, events);
	pane_put(p, y, 0, STYLE_DIM, "events");
	for (int x = 0; x < l->line.n; x++) {
		enum style style;
		enum glyph glyph;
		if (timeline_sign(events[x], &style, &glyph))
			pane_glyph(map, y, x, style, glyph);
	}
	timeline_axis(&l->line, map, y + 1);
	clock_format(end_us, when);
	size_t n = model_events_until(ui->model, end_us), first = n;
	while (first > 0 &&
	       timeline_piece(&l->line, model_event(ui->model, first - 1)->at_us) == cursor)
		first--;
	if (first == n && !l->cursor_us)
		return;
	int x = pane_printf(p, y + 2, 0, STYLE_STRONG, "at %.8s", when + 11) + 2;
	for (size_t i = first; i < n; i++)
		x = pane_put(p, y + 2, x, STYLE_PLAIN, model_event(ui->model, i)->text) + 2;
}

static void draw_slowest(const struct ui *ui, struct latency *l, struct pane p, int y, int cursor)
{
	const struct model_node *slowest = NULL;
	double most = 0;

	for (size_t i = 0; i < model_nodes(ui->model); i++) {
		double ms = series_take(&l->p50[i], ui->model, i, METRIC_LATENCY_P50_MS, -1,
					&l->line)[cursor];
		if (ms > most) {
			most = ms;
			slowest = model_node(ui->model, i);
		}
	}
	if (slowest)
		pane_put(p, y, pane_put(p, y, p.w - NUMBERS_W + 1, STYLE_DIM, "slowest: "),
			 style_of_node(slowest->id), slowest->name);
}

static int cursor_of(const struct latency *l)
{
	int piece = l->cursor_us ? timeline_piece(&l->line, l->cursor_us) : -1;

	return piece < 0 ? l->line.n - 1 : piece;
}

/* Finds the nodes that have written anything in the shown period, and returns their number. */
static int find_busy(struct ui *ui, struct latency *l, size_t nodes)
{
	int n = 0;

	for (size_t i = 0; i < nodes; i++) {
		const double *p99 = p99_of(ui, l, i);
		l->busy[i] = false;
		for (int x = 0; x < l->line.n; x++)
			l->busy[i] |= !isnan(p99[x]);
		n += l->busy[i];
	}
	return n;
}

/* The number must be a multiple of 4, because there are four decades. */
static int rows_in(int room)
{
	static const int rows[] = {ROWS_MAX, 16, 12, 8, 4};

	for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
		if (room >= rows[i])
			return rows[i];
	}
	return 1;
}

/* Chooses the nodes to show: as many as fit, starting with the first visible one. */
static void choose_shown(struct latency *l, size_t nodes, int room, int each)
{
	size_t end = l->first;

	for (; end < nodes && room >= (l->busy[end] ? each : 1); end++)
		room -= l->busy[end] ? each : 1;
	for (; end == nodes && l->first > 0 && room >= (l->busy[l->first - 1] ? each : 1);
	     l->first--)
		room -= l->busy[l->first - 1] ? each : 1;
	l->shown = end - l->first;
}

static void draw(struct ui *ui, void *state, struct pane p)
{
	struct latency *l = state;
	size_t nodes =
		model_nodes(ui->model) < CONF_NODES_MAX ? model_nodes(ui->model) : CONF_NODES_MAX;
	if (ui_knows_nobody(ui, p))
		return;
	l->map_x = NAME_W + SCALE_W;
	struct pane map = pane_part(p, 0, l->map_x, p.h, p.w - l->map_x - NUMBERS_W);
	l->line = timeline_of(ui->at_us, ui->span_us, map.w);
	map.w = l->line.n;
	int room = p.h - 4, busy = find_busy(ui, l, nodes);
	int each = busy ? (room - (int)nodes + busy) / busy : 1, rows = rows_in(each);
	/* Leave a blank row below each distribution, if there is room. */
	each = rows > 1 && each > rows ? rows + 1 : rows;
	choose_shown(l, nodes, room, each);
	int cursor = cursor_of(l), y = 1;
	draw_legend(p, rows);
	for (size_t i = l->first; i < l->first + l->shown; i++) {
		draw_node(ui, l, i, p, map, y, l->busy[i] ? rows : 1, cursor);
		y += l->busy[i] ? each : 1;
	}
	draw_events(ui, l, p, map, y, cursor);
	draw_slowest(ui, l, p, y, cursor);
	for (int row = 1; row <= y && l->cursor_us; row++)
		pane_paint(map, row, cursor, 1, STYLE_CURSOR);
}

static void move_to(struct latency *l, int piece)
{
	if (piece >= 0 && piece < l->line.n)
		l->cursor_us = timeline_end(&l->line, piece);
}

static void go_left(struct ui *ui, void *state)
{
	struct latency *l = state;

	(void)ui;
	move_to(l, cursor_of(l) - 1);
}

static void go_right(struct ui *ui, void *state)
{
	struct latency *l = state;

	(void)ui;
	move_to(l, cursor_of(l) + 1);
}

static void go_up(struct ui *ui, void *state)
{
	struct latency *l = state;

	(void)ui;
	l->first -= l->first > 0;
}

static void go_down(struct ui *ui, void *state)
{
	struct latency *l = state;

	if (l->first + l->shown < model_nodes(ui->model))
		l->first++;
}

static void go_there(struct ui *ui, void *state)
{
	struct latency *l = state;

	scrub_go(&ui->scrub, l->cursor_us);
	ui->scrub.playing = false;
	l->cursor_us = 0;
}

static bool has_cursor(const struct ui *ui, const void *state)
{
	const struct latency *l = state;

	(void)ui;
	return l->cursor_us > 0;
}

static bool back(struct ui *ui, void *state)
{
	struct latency *l = state;
	bool had = l->cursor_us > 0;

	(void)ui;
	l->cursor_us = 0;
	return had;
}

static void click(struct ui *ui, void *state, int y, int x, bool twice)
{
	struct latency *l = state;

	(void)y;
	move_to(l, x - l->map_x);
	if (twice && l->cursor_us)
		go_there(ui, l);
}

static const struct key keys[] = {
	{KEY(KEY_LEFT), "Left", "earlier", "move the cursor back in time", go_left, NULL, 0},
	{KEY(KEY_RIGHT), "Right", "later", "move it forward; Esc: back to the latest", go_right,
	 has_cursor, 0},
	{KEY_RETURN, "Enter", "go there", "show the whole cluster at the cursor's time", go_there,
	 has_cursor, 0},
	{KEY(KEY_UP), "Up", NULL, "scroll the nodes up", go_up, NULL, 0},
	{KEY(KEY_DOWN), "Down", NULL, "scroll the nodes down", go_down, NULL, 0},
	{0},
};

const struct view view_latency = {
	.name = "latency",
	.title = "Latency",
	.short_title = "Lat",
	.state_bytes = sizeof(struct latency),
	.draw = draw,
	.back = back,
	.click = click,
	.keys = keys,
};
