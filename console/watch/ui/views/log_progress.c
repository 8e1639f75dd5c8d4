#include "console/watch/ui/views/log_progress.h"

#include "console/watch/ui/drawing/graph.h"

#include <stdio.h>

#define NAME_W 10
#define NUMBER_W 10
#define WIDE 76
#define SHORTEST 10 /* minimum number of entries on the scale, so that a single one is visible */

static const struct {
	const char *name;
	enum style style;
	wchar_t shade[2]; /* ASCII, UTF-8 */
} stages[LOG_PROGRESS_STAGES] = {
	[LOG_PROGRESS_APPENDED] = {"append", STYLE_DIM, {'.', 0x2591}},
	[LOG_PROGRESS_SYNCED] = {"synced", STYLE_WARN, {'-', 0x2592}},
	[LOG_PROGRESS_COMMITTED] = {"commit", STYLE_LEADER, {'=', 0x2593}},
	[LOG_PROGRESS_APPLIED] = {"applied", STYLE_GOOD, {'#', 0x2588}},
};

static const struct group_status *group_of(const struct sample *s, unsigned group)
{
	return s && s->reported ? sample_group(s, group) : NULL;
}

static uint64_t between(uint64_t before, uint64_t after, double share)
{
	return after > before ? before + (uint64_t)((double)(after - before) * share) : after;
}

struct log_progress_row log_progress_row_of(const struct model *m, size_t node, unsigned group,
					    uint64_t at_us)
{
	uint64_t then_us = at_us - LOG_PROGRESS_BEFORE_US;
	const struct sample *now = model_at(m, node, at_us), *before = model_at(m, node, then_us);
	const struct sample *after = model_after(m, node, then_us);
	const struct group_status *g = group_of(now, group), *b = group_of(before, group);
	const struct group_status *a = group_of(after, group);

	if (!g)
		return (struct log_progress_row){0};
	if (!a || !b)
		return (struct log_progress_row){true,
						 {g->last, g->synced, g->committed, g->applied}};
	double share = (double)(then_us - before->at_us) / (double)(after->at_us - before->at_us);
	return (struct log_progress_row){true,
					 {between(b->last, a->last, share),
					  between(b->synced, a->synced, share),
					  between(b->committed, a->committed, share),
					  between(b->applied, a->applied, share)}};
}

bool log_progress_is_behind(const struct log_progress_scale *s, uint64_t index)
{
	return index + CLUSTER_LAG_ENTRIES < s->to;
}

struct log_progress_scale log_progress_scale_of(const struct log_progress_row *rows, size_t n)
{
	struct log_progress_scale s = {0, 0};

	for (size_t i = 0; i < n; i++) {
		for (int stage = 0; stage < LOG_PROGRESS_STAGES && rows[i].known; stage++)
			s.to = rows[i].reached[stage] > s.to ? rows[i].reached[stage] : s.to;
	}
	s.from = s.to;
	for (size_t i = 0; i < n; i++) {
		uint64_t slowest = rows[i].reached[LOG_PROGRESS_APPLIED];
		if (rows[i].known && !log_progress_is_behind(&s, slowest) && slowest < s.from)
			s.from = slowest;
	}
	/* Rounds the length, so that the scale does not change with every entry. It is a bit
	 * longer, so that the slowest node is visible. */
	uint64_t length = s.to - s.from;
	length = length < SHORTEST ? SHORTEST : (uint64_t)graph_top((double)length * 1.1);
	if (s.to < length)
		s.to = length;
	s.from = s.to - length;
	return s;
}

int log_progress_columns(const struct log_progress_scale *s, uint64_t index, int w)
{
	if (index <= s->from)
		return 0;
	if (index >= s->to)
		return w;
	return (int)((double)(index - s->from) / (double)(s->to - s->from) * w);
}

int log_progress_height(size_t nodes, bool tall)
{
	return (int)nodes * (tall ? LOG_PROGRESS_STAGES : 1) + 2;
}

/* Chooses whose numbers are shown: all, or in narrow panes only the first and the last. Returns the
 * number of columns that they need. */
static int place_numbers(int w, bool tall, int *ret_ends)
{
	int taken = 1;

	for (int stage = 0; stage < LOG_PROGRESS_STAGES; stage++) {
		bool shown = stage == LOG_PROGRESS_APPENDED ||
			     (!tall && (w >= WIDE || stage == LOG_PROGRESS_APPLIED));
		ret_ends[stage] = shown ? w - taken : 0;
		taken += shown ? NUMBER_W + 1 : 0;
	}
	return taken;
}

static void draw_shade(struct pane p, int y, int from, int to, int stage)
{
	pane_fill(p, y, from, to - from, stages[stage].style, stages[stage].shade[pane_utf8()]);
}

/* Draws all stages in one bar: each column shows the last stage that its entries have reached. */
static void draw_short(struct pane bar, int y, const struct log_progress_row *row,
		       const struct log_progress_scale *s)
{
	int from = 0;

	for (int stage = LOG_PROGRESS_APPLIED; stage >= LOG_PROGRESS_APPENDED; stage--) {
		int to = log_progress_columns(s, row->reached[stage], bar.w);
		if (to > from) {
			draw_shade(bar, y, from, to, stage);
			from = to;
		}
	}
}

static void draw_number(struct pane p, int y, int end, uint64_t index)
{
	char text[24];

	snprintf(text, sizeof text, "%llu", (unsigned long long)index);
	if (end > 0)
		pane_cell(p, y, end - NUMBER_W, NUMBER_W, true, STYLE_PLAIN, text);
}

static void draw_head(const struct model *m, struct pane p, unsigned group, bool tall,
		      const int *ends)
{
	if (group == 0)
		pane_put(p, 0, 0, STYLE_HEAD, "Log of meta");
	else if (model_data_groups(m) > 1)
		pane_printf(p, 0, 0, STYLE_HEAD, "Log of group %u/%u", group, model_data_groups(m));
	else
		pane_put(p, 0, 0, STYLE_HEAD, "Log");
	for (int stage = 0; stage < LOG_PROGRESS_STAGES; stage++) {
		int x = ends[stage] - pane_width(stages[stage].name);
		if (!ends[stage])
			continue;
		pane_put(p, 0, x, STYLE_HEAD, tall ? " entry" : stages[stage].name);
		if (!tall)
			draw_shade(p, 0, x - 2, x - 1, stage);
	}
}

/* Returns the number of rows used. */
static int draw_node(const struct log_progress_row *row, const struct log_progress_scale *s,
		     bool tall, struct pane p, struct pane bar, int y, const int *ends)
{
	if (!row->known) {
		pane_put(p, y, NAME_W, STYLE_DIM, "-");
		return tall ? LOG_PROGRESS_STAGES : 1;
	}
	uint64_t applied = row->reached[LOG_PROGRESS_APPLIED];
	bool behind = log_progress_is_behind(s, applied);
	if (behind)
		pane_printf(bar, y, 0, STYLE_WARN, "%llu entries behind",
			    (unsigned long long)(s->to - applied));
	if (!tall) {
		if (!behind)
			draw_short(bar, y, row, s);
		for (int stage = 0; stage < LOG_PROGRESS_STAGES; stage++)
			draw_number(p, y, ends[stage], row->reached[stage]);
		return 1;
	}
	for (int stage = 0; stage < LOG_PROGRESS_STAGES; stage++) {
		pane_put(p, y + stage, NAME_W, STYLE_DIM, stages[stage].name);
		if (!behind)
			draw_shade(bar, y + stage, 0,
				   log_progress_columns(s, row->reached[stage], bar.w), stage);
		draw_number(p, y + stage, ends[LOG_PROGRESS_APPENDED], row->reached[stage]);
	}
	return LOG_PROGRESS_STAGES;
}

void log_progress_draw(const struct model *m, unsigned group, uint64_t at_us, bool tall,
		       struct pane p)
{
	struct log_progress_row rows[CONF_NODES_MAX] = {0};
	size_t n = model_nodes(m) < CONF_NODES_MAX ? model_nodes(m) : CONF_NODES_MAX;
	int left = tall ? 2 * NAME_W : NAME_W, y = 1;
	int ends[LOG_PROGRESS_STAGES], right = place_numbers(p.w, tall, ends);
	struct pane bar = pane_part(p, 0, left, p.h, p.w - left - right);
	char text[24];
	bool any = false;

	for (size_t i = 0; i < n; i++) {
		rows[i] = log_progress_row_of(m, i, group, at_us);
		any |= rows[i].known;
	}
	struct log_progress_scale scale = log_progress_scale_of(rows, n);
	uint32_t leader = model_leader(m, group, at_us);
	draw_head(m, p, group, tall, ends);
	for (size_t i = 0; i < n; i++) {
		const struct model_node *node = model_node(m, i);
		if (node->id == leader)
			pane_glyph(p, y, 0, STYLE_LEADER, GLYPH_LEADER);
		pane_cell(p, y, 2, NAME_W - 3, false, style_of_node(node->id), node->name);
		y += draw_node(&rows[i], &scale, tall, p, bar, y, ends);
	}
	if (!any)
		return;
	pane_printf(bar, y, 0, STYLE_DIM, "%llu", (unsigned long long)scale.from);
	snprintf(text, sizeof text, "%llu", (unsigned long long)scale.to);
	if (bar.w > 2 * pane_width(text))
		pane_put(bar, y, bar.w - pane_width(text), STYLE_DIM, text);
}
