#include "console/watch/ui/views/plot.h"

#include <math.h>

#define CELLS_MAX 32768 /* maximum for one graph; in larger ones the lowest rows stay empty */

static int graph_w(struct pane p)
{
	int most = TIMELINE_PIECES_MAX / 2;

	return p.w - PLOT_SCALE_W < 1 ? 1 : p.w - PLOT_SCALE_W < most ? p.w - PLOT_SCALE_W : most;
}

struct timeline plot_timeline(struct pane p, enum graph_ink ink, uint64_t at_us, uint64_t span_us)
{
	return timeline_of(at_us, span_us, graph_values(ink, graph_w(p)));
}

static void draw_scale(struct pane p, int h, double top, enum graph_unit unit)
{
	char text[24];

	graph_number(top, unit, text, sizeof text);
	pane_cell(p, 0, 0, PLOT_SCALE_W - 1, true, STYLE_DIM, text);
	graph_number(top / 2, unit, text, sizeof text);
	if (h % 2 == 1 && h >= 5 && pane_width(text) < PLOT_SCALE_W)
		pane_cell(p, h / 2, 0, PLOT_SCALE_W - 1, true, STYLE_DIM, text);
	pane_cell(p, h - 1, 0, PLOT_SCALE_W - 1, true, STYLE_DIM, "0");
}

/* Whether the cell does not contain the edge of a line. */
static bool is_free(wchar_t c)
{
	return c == ' ' || c == 0x28ff || c == 0x2588;
}

/* Draws events behind the lines, but in front of filled areas. */
static void add_events(const struct timeline *t, const int *events, struct graph_cell *cells, int h,
		       int w)
{
	for (int i = 0; i < t->n; i++) {
		int x = i * w / t->n;
		enum style style;
		enum glyph glyph;
		if (!timeline_sign(events[i], &style, &glyph))
			continue;
		for (int y = 0; y < h; y++) {
			struct graph_cell *cell = &cells[y * w + x];
			if (is_free(cell->c)) {
				cell->c = pane_glyph_of(y == 0 ? glyph : GLYPH_ALONG);
				cell->style = style;
			}
		}
	}
}

/* Without colours, each line ends with its sign. Each sign has a column of its own. */
static void add_signs(const struct timeline *t, const struct graph_line *lines, size_t n,
		      double top, struct graph_cell *cells, int h, int w)
{
	for (size_t i = 0; i < n && (int)n <= w; i++) {
		int x = w - (int)n + (int)i;
		double value = lines[i].values[(x + 1) * t->n / w - 1];
		if (!lines[i].sign || isnan(value))
			continue;
		int y = h - 1 - (int)(value / top * h);
		cells[(y < 0 ? 0 : y) * w + x] =
			(struct graph_cell){(wchar_t)lines[i].sign, lines[i].style};
	}
}

void plot_draw(struct pane p, enum graph_ink ink, const struct timeline *t, const int *events,
	       const struct graph_line *lines, size_t n, enum graph_unit unit)
{
	static struct graph_cell cells[CELLS_MAX];
	int h = p.h - 1, w = graph_w(p);
	double highest = 0;

	if (h < 2 || p.w <= PLOT_SCALE_W)
		return;
	if (h * w > CELLS_MAX)
		h = CELLS_MAX / w;
	for (size_t i = 0; i < n; i++) {
		double one = graph_highest(lines[i].values, (size_t)t->n);
		highest = one > highest ? one : highest;
	}
	double top = graph_top(highest);
	struct pane g = pane_part(p, 0, PLOT_SCALE_W, h + 1, w);
	graph_draw(ink, lines, n, top, h, w, cells);
	draw_scale(p, h, top, unit);
	add_events(t, events, cells, h, w);
	if (style_is_mono())
		add_signs(t, lines, n, top, cells, h, w);
	for (int i = 0; i < h * w; i++) {
		if (cells[i].c != ' ')
			pane_char(g, i / w, i % w, cells[i].style, cells[i].c);
	}
	timeline_axis(t, g, h);
}
