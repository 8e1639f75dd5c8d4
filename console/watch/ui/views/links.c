#include "console/watch/ui/views/links.h"

#include "console/watch/ui/drawing/graph.h"

#include <math.h>
#include <stdio.h>

#define NAME_W 10
#define CELL_W_MAX 34
#define CELL_W_MIN 4

struct way links_way(const struct model *m, size_t from, size_t to, uint64_t at_us)
{
	const struct sample *sender = model_at(m, from, at_us), *receiver = model_at(m, to, at_us);
	const struct link_status *out = NULL, *in = NULL;
	struct way way = {.state = WAY_UNKNOWN, .rtt_us = -1, .heard_ms = -1};

	if (sender && sender->reported)
		out = sample_link(sender, model_node(m, to)->id);
	if (receiver && receiver->reported)
		in = sample_link(receiver, model_node(m, from)->id);
	if (in)
		way.heard_ms = in->heard_ms;
	if (out) {
		way.rtt_us = out->rtt_us;
		way.queued_bytes = out->queued_bytes;
		way.state = out->up ? WAY_OPEN : WAY_BROKEN;
	}
	if (way.state == WAY_OPEN && way.heard_ms >= WAY_SILENT_MS)
		way.state = WAY_SILENT;
	if (out)
		sample_faults(sender, model_node(m, to)->id, way.faults, sizeof way.faults);
	if (way.faults[0] && way.state != WAY_BROKEN)
		way.state = WAY_FAULTY;
	/* Either end may have made the cut. */
	if ((out && out->cut_out) || (in && in->cut_in)) {
		way.state = WAY_CUT;
		if (out && out->cut_out)
			way.fault_left_ms = out->fault_left_ms;
		if (in && in->cut_in && in->fault_left_ms > way.fault_left_ms)
			way.fault_left_ms = in->fault_left_ms;
	}
	return way;
}

void links_text(const struct way *way, int w, char *ret_text, size_t size)
{
	unsigned left_s = (way->fault_left_ms + 999) / 1000;
	bool is_up = way->state == WAY_OPEN || way->state == WAY_FAULTY;
	char rtt[24], heard[24], queued[24];

	graph_measured(way->rtt_us < 0 ? NAN : (double)way->rtt_us / 1000, GRAPH_MS, rtt,
		       sizeof rtt);
	graph_number(way->heard_ms < 0 ? NAN : (double)way->heard_ms, GRAPH_MS, heard,
		     sizeof heard);
	graph_number((double)way->queued_bytes, GRAPH_BYTES, queued, sizeof queued);
	ret_text[0] = 0;
	if (way->state == WAY_UNKNOWN)
		snprintf(ret_text, size, "-");
	else if (way->state == WAY_CUT && w >= 18 && left_s)
		snprintf(ret_text, size, "cut, %u s left", left_s);
	else if (way->state == WAY_CUT && left_s && w >= 7)
		snprintf(ret_text, size, "cut %us", left_s);
	else if (way->state == WAY_CUT && w >= 3)
		snprintf(ret_text, size, "cut");
	else if (way->state == WAY_BROKEN && w >= 13)
		snprintf(ret_text, size, "not connected");
	else if (way->state == WAY_BROKEN && w >= 4)
		snprintf(ret_text, size, "none");
	else if (way->state == WAY_SILENT && w >= 14)
		snprintf(ret_text, size, "silent %s", heard);
	else if (way->state == WAY_SILENT && w >= 6)
		snprintf(ret_text, size, "%s", heard);
	else if (way->state == WAY_FAULTY && w >= 16)
		snprintf(ret_text, size, "%-7s %s", rtt, way->faults);
	else if (way->state == WAY_OPEN && w >= 26)
		snprintf(ret_text, size, "%-7s %7s %8s", rtt, queued, heard);
	else if (way->state == WAY_OPEN && w >= 16)
		snprintf(ret_text, size, "%-7s %7s", rtt, queued);
	else if (is_up && w >= 7)
		snprintf(ret_text, size, "%s", rtt);
	else if (is_up && w >= 3 && way->rtt_us >= 0 && way->rtt_us < 999500)
		snprintf(ret_text, size, "%.*f", way->rtt_us < 9950, (double)way->rtt_us / 1000);
}

int links_height(size_t nodes)
{
	return (int)nodes + 1;
}

static void draw_way(const struct way *way, struct pane p, int y, int x, int w)
{
	static const struct {
		enum style style;
		enum glyph glyph;
	} looks[] = {
		[WAY_UNKNOWN] = {STYLE_DIM, GLYPH_DOT},	 [WAY_OPEN] = {STYLE_GOOD, GLYPH_UP},
		[WAY_SILENT] = {STYLE_WARN, GLYPH_HALF}, [WAY_BROKEN] = {STYLE_BAD, GLYPH_DOWN},
		[WAY_CUT] = {STYLE_BAD, GLYPH_CROSS},	 [WAY_FAULTY] = {STYLE_WARN, GLYPH_CROSS},
	};
	char text[80];

	links_text(way, w - 3, text, sizeof text);
	pane_glyph(p, y, x, looks[way->state].style, looks[way->state].glyph);
	pane_cell(p, y, x + 2, w - 3, false,
		  way->state == WAY_OPEN ? STYLE_PLAIN : looks[way->state].style, text);
}

void links_draw(const struct model *m, uint64_t at_us, struct pane p)
{
	int n = (int)model_nodes(m), w = n ? (p.w - NAME_W) / n : 0;

	if (w > CELL_W_MAX)
		w = CELL_W_MAX;
	if (w < CELL_W_MIN)
		w = CELL_W_MIN;
	pane_put(p, 0, 0, STYLE_HEAD, pane_utf8() ? "Links  \u2192" : "Links  >");
	for (int to = 0; to < n; to++) {
		const struct model_node *node = model_node(m, (size_t)to);
		int x = NAME_W + to * w;
		pane_cell(p, 0, x, w - 1, false, style_of_node(node->id), node->name);
		/* Explain the numbers, if all of them fit. */
		if (w - 3 >= 26 && pane_width(node->name) < 9)
			pane_put(p, 0, x + 2 + 8 + 1, STYLE_DIM, "queued    heard");
	}
	for (int from = 0; from < n; from++) {
		const struct model_node *node = model_node(m, (size_t)from);
		pane_cell(p, from + 1, 2, NAME_W - 3, false, style_of_node(node->id), node->name);
		for (int to = 0; to < n; to++) {
			if (to == from)
				continue;
			struct way way = links_way(m, (size_t)from, (size_t)to, at_us);
			draw_way(&way, p, from + 1, NAME_W + to * w, w);
		}
	}
}
