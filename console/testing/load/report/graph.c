#include "console/testing/load/report/graph.h"

#include "console/testing/load/report/plot.h"

#include <math.h>
#include <stdio.h>

#define WIDTH 640.0
#define HEIGHT 220.0
#define LEFT 64.0
#define RIGHT 12.0
#define TOP 12.0
#define BOTTOM 26.0
#define TICKS 4
#define LATENCY_KEYS " <span class=key1>p50</span> <span class=key2>p99</span>"

struct report_graph {
	const struct result_phase *phase;
	enum graph_kind kind;
	size_t n; /* intervals drawn */
	uint32_t end_ms;
	double top; /* value at the upper edge */
};

static uint32_t begin_ms(const struct result_phase *p, size_t i)
{
	return i ? p->intervals[i - 1].at_ms : 0;
}

/* The value of interval i. Line 0 is the rate, or p50 in a latency graph; line 1 is p99. */
static double value(const struct report_graph *g, size_t i, int line)
{
	const struct result_interval *v = &g->phase->intervals[i];
	uint32_t ms = result_interval_width_ms(g->phase, i);

	if (g->kind == GRAPH_LATENCY)
		return (line ? v->p99_us : v->p50_us) / 1000.0;
	uint64_t n = g->kind == GRAPH_ROWS  ? v->counts.rows
		     : g->kind == GRAPH_OPS ? v->counts.ops
					    : v->counts.errors;
	return ms ? (double)n * 1000 / ms : 0;
}

static bool has_value(const struct report_graph *g, size_t i)
{
	return i < g->n &&
	       (g->kind != GRAPH_LATENCY || result_interval_measured(&g->phase->intervals[i]));
}

/* The next of 1, 2, 2.5, 4, 5, 8, 10, 20 …, so that a quarter of it is a round number too. */
static double round_up(double most)
{
	static const double steps[] = {1, 2, 4, 5, 8, 10};
	double unit = pow(10, floor(log10(most > 0 ? most : 1)));

	for (size_t i = 0; i < sizeof steps / sizeof steps[0]; i++) {
		if (steps[i] * unit >= most * 0.999999)
			return steps[i] * unit;
	}
	return 10 * unit;
}

static double x_of(const struct report_graph *g, uint32_t ms)
{
	return LEFT + (WIDTH - LEFT - RIGHT) * ms / (g->end_ms ? g->end_ms : 1);
}

static double y_of(const struct report_graph *g, double v)
{
	return HEIGHT - BOTTOM - (HEIGHT - TOP - BOTTOM) * (v / g->top);
}

/* "12k", "0.5", "250" */
static void short_text(double v, char *ret_text, size_t size)
{
	if (v >= 1e6)
		snprintf(ret_text, size, "%.4gM", v / 1e6);
	else if (v >= 1e4)
		snprintf(ret_text, size, "%.4gk", v / 1e3);
	else
		snprintf(ret_text, size, "%.4g", v);
}

static void put_axes(struct buf *b, const struct report_graph *g)
{
	char text[METRIC_TEXT_MAX];

	for (int i = 0; i <= TICKS; i++) {
		double v = g->top * i / TICKS, y = y_of(g, v);
		short_text(v, text, sizeof text);
		buf_printf(b,
			   "<line class=grid x1=%.0f x2=%.0f y1=%.1f y2=%.1f />"
			   "<text class=tick text-anchor=end x=%.0f y=%.1f>%s%s</text>",
			   LEFT, WIDTH - RIGHT, y, y, LEFT - 6, y + 4, text,
			   i == TICKS ? g->kind == GRAPH_LATENCY ? " ms" : "/s" : "");
	}
	for (int i = 0; i <= TICKS; i++) {
		uint32_t ms = (uint32_t)((uint64_t)g->end_ms * (uint64_t)i / TICKS);
		duration_text(ms, text);
		buf_printf(b, "<text class=tick text-anchor=%s x=%.1f y=%.0f>%s</text>",
			   i == TICKS ? "end" : "middle", x_of(g, ms), HEIGHT - 8, i ? text : "0");
	}
}

/* A point stands in the middle of its interval. */
static double middle(const struct report_graph *g, size_t i)
{
	return (x_of(g, begin_ms(g->phase, i)) + x_of(g, g->phase->intervals[i].at_ms)) / 2;
}

static void put_line(struct buf *b, const struct report_graph *g, int line)
{
	for (size_t i = 0; i < g->n; i++) {
		if (!has_value(g, i))
			continue;
		if (!has_value(g, i + 1)) {
			buf_printf(b, "<circle class='line%d dot' r=3 cx=%.1f cy=%.1f />", line + 1,
				   middle(g, i), y_of(g, value(g, i, line)));
			continue;
		}
		buf_printf(b, "<polyline class=line%d points='", line + 1);
		for (; has_value(g, i); i++)
			buf_printf(b, "%.1f,%.1f ", middle(g, i), y_of(g, value(g, i, line)));
		buf_printf(b, "'/>");
	}
}

static bool has_outage(const struct result_phase *p)
{
	for (size_t i = 0; i < p->events_n; i++) {
		if (p->events[i].type == RESULT_OUTAGE)
			return true;
	}
	return false;
}

static void put_outages(struct buf *b, const struct report_graph *g)
{
	for (size_t i = 0; i < g->phase->events_n; i++) {
		const struct result_event *v = &g->phase->events[i];
		double from = x_of(g, v->from_ms), to = fmin(x_of(g, v->to_ms), WIDTH - RIGHT);
		if (v->type == RESULT_OUTAGE && to > from)
			buf_printf(b, "<rect class=outage x=%.1f y=%.0f width=%.1f height=%.0f />",
				   from, TOP, to - from, HEIGHT - TOP - BOTTOM);
	}
}

/* Invisible columns whose titles browsers show. */
static void put_values(struct buf *b, const struct report_graph *g)
{
	char time[METRIC_TEXT_MAX], first[METRIC_TEXT_MAX], second[METRIC_TEXT_MAX];

	for (size_t i = 0; i < g->n; i++) {
		double from = x_of(g, begin_ms(g->phase, i));
		duration_text(g->phase->intervals[i].at_ms, time);
		buf_printf(b, "<rect class=spot x=%.1f y=%.0f width=%.1f height=%.0f><title>%s: ",
			   from, TOP, x_of(g, g->phase->intervals[i].at_ms) - from,
			   HEIGHT - TOP - BOTTOM, time);
		if (!has_value(g, i)) {
			buf_printf(b, "no operation ended");
		} else if (g->kind == GRAPH_LATENCY) {
			metric_text(METRIC_P50, value(g, i, 0), first);
			metric_text(METRIC_P99, value(g, i, 1), second);
			buf_printf(b, "p50 %s, p99 %s", first, second);
		} else {
			metric_text(METRIC_OPS, value(g, i, 0), first);
			buf_printf(b, "%s", first);
		}
		buf_printf(b, "</title></rect>");
	}
}

void graph_put(struct buf *b, const struct result_phase *p, enum graph_kind kind)
{
	static const char *const names[] = {
		[GRAPH_ROWS] = "Rows per second",
		[GRAPH_OPS] = "Requests per second",
		[GRAPH_LATENCY] = "Latency",
		[GRAPH_ERRORS] = "Errors per second",
	};
	struct report_graph g = {.phase = p, .kind = kind, .n = p->intervals_n};
	int lines = kind == GRAPH_LATENCY ? 2 : 1;
	double most = 0;

	/* Omit a last interval that is too short to give a meaningful rate. */
	if (kind <= GRAPH_OPS && g.n > 1 &&
	    result_interval_width_ms(p, g.n - 1) < result_interval_width_ms(p, g.n - 2) / 2)
		g.n--;
	buf_printf(b, "<figure><figcaption>%s%s%s</figcaption>", names[kind],
		   kind == GRAPH_LATENCY ? LATENCY_KEYS : "",
		   has_outage(p) ? " <span class=key3>outage</span>" : "");
	if (g.n == 0) {
		buf_printf(b, "<p class=none>Too short for a graph: no interval has "
			      "completed.</p></figure>");
		return;
	}
	g.end_ms = p->intervals[g.n - 1].at_ms;
	for (size_t i = 0; i < g.n; i++)
		most = fmax(most, value(&g, i, lines - 1));
	g.top = round_up(most);
	buf_printf(b, "<svg viewBox='0 0 %.0f %.0f' role=img aria-label='%s over time'>", WIDTH,
		   HEIGHT, names[kind]);
	put_outages(b, &g);
	put_axes(b, &g);
	for (int i = lines; i-- > 0;)
		put_line(b, &g, i);
	put_values(b, &g);
	buf_printf(b, "</svg></figure>");
}

/* --- stages --- */

static double curve_x(const struct curve *c, double rate)
{
	return LEFT + (WIDTH - LEFT - RIGHT) * rate / round_up(c->most_rate);
}

static double curve_y(const struct curve *c, double ms)
{
	return HEIGHT - BOTTOM - (HEIGHT - TOP - BOTTOM) * curve_height(c, ms);
}

static void put_curve_axes(struct buf *b, const struct curve *c)
{
	char text[METRIC_TEXT_MAX];

	for (int power = c->least_power; power <= c->most_power; power++) {
		double y = curve_y(c, pow(10, power));
		short_text(pow(10, power), text, sizeof text);
		buf_printf(b,
			   "<line class=grid x1=%.0f x2=%.0f y1=%.1f y2=%.1f />"
			   "<text class=tick text-anchor=end x=%.0f y=%.1f>%s ms</text>",
			   LEFT, WIDTH - RIGHT, y, y, LEFT - 6, y + 4, text);
	}
	for (int i = 0; i <= TICKS; i++) {
		double rate = round_up(c->most_rate) * i / TICKS;
		short_text(rate, text, sizeof text);
		buf_printf(b, "<text class=tick text-anchor=%s x=%.1f y=%.0f>%s%s</text>",
			   i == TICKS ? "end" : "middle", curve_x(c, rate), HEIGHT - 8, text,
			   i == TICKS ? "/s" : "");
	}
}

/* The stages of a search lie close together, in no order, and are not joined. */
static void put_curve(struct buf *b, const struct curve *c, int line, bool joined)
{
	char rate[METRIC_TEXT_MAX], latency[METRIC_TEXT_MAX];

	buf_printf(b, "<polyline class=line%d points='", line + 1);
	for (size_t i = 0; joined && i < c->n; i++)
		buf_printf(b, "%.1f,%.1f ", curve_x(c, c->points[i].achieved),
			   curve_y(c, c->points[i].ms[line]));
	buf_printf(b, "'/>");
	for (size_t i = 0; i < c->n; i++) {
		const struct curve_point *v = &c->points[i];
		metric_text(METRIC_OPS, v->achieved, rate);
		metric_text(METRIC_P99, v->ms[line], latency);
		buf_printf(b,
			   "<circle class='line%d dot' r=3 cx=%.1f cy=%.1f>"
			   "<title>%s: %s %s</title></circle>",
			   line + 1, curve_x(c, v->achieved), curve_y(c, v->ms[line]), rate,
			   line ? "p99" : "p50", latency);
	}
}

void graph_put_stages(struct buf *b, const struct result_stages *s)
{
	struct curve c;

	if (!curve_of(s, &c))
		return;
	buf_printf(b,
		   "<figure><figcaption>Latency against throughput" LATENCY_KEYS "</figcaption>"
		   "<svg viewBox='0 0 %.0f %.0f' role=img aria-label='Latency against throughput'>",
		   WIDTH, HEIGHT);
	put_curve_axes(b, &c);
	if (s->limit > 0)
		buf_printf(b, "<line class=bound x1=%.1f x2=%.1f y1=%.0f y2=%.0f />",
			   curve_x(&c, s->limit), curve_x(&c, s->limit), TOP, HEIGHT - BOTTOM);
	for (int line = 2; line-- > 0;)
		put_curve(b, &c, line, s->items[0].rate > 0);
	buf_printf(b, "</svg></figure>");
}
