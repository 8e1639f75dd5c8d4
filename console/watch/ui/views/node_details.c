#include "console/watch/ui/views/node_details.h"

#include "common/clock.h"
#include "console/text/output.h"
#include "console/watch/ui/drawing/graph.h"
#include "console/watch/ui/drawing/wrap.h"
#include "console/watch/ui/frame.h"
#include "console/watch/ui/views/links.h"
#include "console/watch/ui/views/node_table.h"

#include <math.h>
#include <stdio.h>
#include <string.h>

#define GRAPH_WIDTH 40 /* including name and number, if four are in a row */
#define LOG_LINES_MAX 40
#define LOG_LOOK_MAX 5000 /* number of lines of all nodes searched for those of this node */
#define BESIDE_WIDTH 160  /* from this width on, links are beside the groups */

struct drawing {
	const struct ui *ui;
	struct pane p;
	size_t i;
	const struct model_node *node;
	const struct sample *s;
	struct series *graphs;
	int y; /* row of the next line */
};

/* --- the heading --- */

static void draw_title(struct drawing *d)
{
	const struct sample *s = d->s;
	char uptime[32];

	pane_fill(d->p, d->y, 0, d->p.w, STYLE_FRAME, pane_glyph_of(GLYPH_ACROSS));
	int x = pane_printf(d->p, d->y, 2, style_of_node(d->node->id), " %s ", d->node->name);
	x = pane_printf(d->p, d->y, x, STYLE_PLAIN, "%s, ", d->node->role);
	if (!s) {
		pane_put(d->p, d->y++, x, STYLE_DIM, "no data ");
		return;
	}
	enum style style =
		node_state_style(s->state == NODE_UP && !s->reported ? NODE_PAUSED : s->state);
	x = pane_put(d->p, d->y, x, style, node_state_name(s->state));
	if (s->state == NODE_UP && s->reported) {
		output_uptime(s->uptime_s, uptime, sizeof uptime);
		x = pane_printf(d->p, d->y, x, STYLE_PLAIN, " for %s", uptime);
	}
	if (s->pid && s->state != NODE_DOWN)
		x = pane_printf(d->p, d->y, x, STYLE_PLAIN, ", pid %d", (int)s->pid);
	pane_put(d->p, d->y++, x, STYLE_PLAIN, " ");
}

/* Writes "peers 127.0.0.1:7001  clients 127.0.0.1:7002  log 12 MB". */
static void draw_places(struct drawing *d)
{
	char log[24];
	int x = pane_put(d->p, d->y, 0, STYLE_DIM, "peers ");

	x = pane_put(d->p, d->y, x, STYLE_PLAIN, d->node->peer[0] ? d->node->peer : "-");
	x = pane_put(d->p, d->y, x, STYLE_DIM, "  clients ");
	x = pane_put(d->p, d->y, x, STYLE_PLAIN, d->node->rpc[0] ? d->node->rpc : "-");
	if (d->s && d->s->log_bytes) {
		graph_number((double)d->s->log_bytes, GRAPH_BYTES, log, sizeof log);
		x = pane_put(d->p, d->y, x, STYLE_DIM, "  log ");
		pane_put(d->p, d->y, x, STYLE_PLAIN, log);
	}
	d->y++;
}

static void draw_following(struct drawing *d)
{
	const struct sample *s = d->s;

	if (strcmp(d->node->role, "replica") != 0 || !s)
		return;
	int x = pane_put(d->p, d->y, 0, STYLE_DIM, "follows ");
	x = pane_put(d->p, d->y, x, s->source ? style_of_node(s->source) : STYLE_WARN,
		     s->source ? model_node_name(d->ui->model, s->source) : "nobody");
	x = pane_printf(d->p, d->y, x, strcmp(s->sync_state, "synced") ? STYLE_WARN : STYLE_GOOD,
			"  %s", s->sync_state);
	if (s->retries)
		x = pane_printf(d->p, d->y, x, STYLE_PLAIN, "  retried %u times", s->retries);
	if (s->error && s->error[0])
		pane_printf(d->p, d->y, x, STYLE_WARN, "  %s", s->error);
	d->y++;
}

/* Draws the injected faults of the node itself. Those of links are shown with the links. */
static void draw_faults(struct drawing *d)
{
	char text[200];
	uint32_t left_ms = d->s && d->s->reported ? sample_faults(d->s, 0, text, sizeof text) : 0;

	if (left_ms == 0)
		return;
	int x = pane_glyph(d->p, d->y, 0, STYLE_WARN, GLYPH_CROSS);
	pane_printf(d->p, d->y++, x + 1, STYLE_WARN, "%s, %u s left", text, (left_ms + 999) / 1000);
}

static void draw_text(struct drawing *d, int x, enum style style, const char *text)
{
	struct slice line;

	while (wrap_next(&text, d->p.w - x, &line))
		pane_printf(d->p, d->y++, x, style, "%.*s", (int)line.n, (const char *)line.p);
}

/* Draws each problem with its remedy below it. */
static void draw_problems(struct drawing *d)
{
	const json_t *list = d->s && d->s->reported ? d->s->problems : NULL;

	for (size_t i = 0; i < json_array_size(list); i++) {
		const json_t *at = json_array_get(list, i);
		const char *grade = json_field_text(at, "grade");
		enum style style = strcmp(grade, "stops") == 0	? STYLE_BAD
				   : strcmp(grade, "note") == 0 ? STYLE_PLAIN
								: STYLE_WARN;
		draw_text(d, 0, style, json_field_text(at, "detail"));
		draw_text(d, 2, STYLE_DIM, json_field_text(at, "remedy"));
	}
}

/* --- graphs --- */

static void draw_graph(struct drawing *d, int x, int width, const char *name, enum metric metric,
		       struct series *series)
{
	char number[24] = "-";
	enum style style = metric == METRIC_LAG_MS ? STYLE_WARN : style_of_node(d->node->id);

	const struct timeline line = timeline_of(d->ui->at_us, d->ui->span_us, width - 23);
	double value = series_take(series, d->ui->model, d->i, metric, -1, &line)[line.n - 1];
	/* Uses the same number as the table, because an interval of the graph is longer than a
	 * moment. */
	if (metric == METRIC_WRITES || metric == METRIC_READS)
		value = !d->s			  ? NAN
			: metric == METRIC_WRITES ? d->s->writes_per_s
						  : d->s->reads_per_s;
	/* Older values are only in the graph. */
	if (!d->s || !d->s->reported)
		value = NAN;
	if (!isnan(value) && (metric == METRIC_RSS || metric == METRIC_NETWORK))
		graph_measured(value, GRAPH_BYTES, number, sizeof number);
	else if (!isnan(value))
		snprintf(number, sizeof number, value < 999.95 ? "%.1f" : "%.0f", value);
	pane_put(d->p, d->y, x, STYLE_DIM, name);
	pane_cell(d->p, d->y, x + 13, 8, true, STYLE_PLAIN, number);
	spark_draw(d->p, d->y, x + 22, style, series, spark_top(series));
}

static int graphs_a_line(const struct drawing *d)
{
	return d->p.w >= 4 * GRAPH_WIDTH ? 4 : 2;
}

static void draw_graphs(struct drawing *d)
{
	static const struct {
		const char *name;
		enum metric metric;
	} graphs[NODE_GRAPHS] = {
		{"writes/s", METRIC_WRITES},	     {"reads/s", METRIC_READS},
		{"write ms", METRIC_LATENCY_P50_MS}, {"  slowest 1 %", METRIC_LATENCY_P99_MS},
		{"lag ms", METRIC_LAG_MS},	     {"log sync ms", METRIC_SYNC_P99_MS},
		{"network/s", METRIC_NETWORK},	     {"memory", METRIC_RSS},
	};
	int a_line = graphs_a_line(d);

	for (size_t k = 0; k < NODE_GRAPHS; k++) {
		int at = (int)k % a_line, width = d->p.w / a_line;
		draw_graph(d, at * width, width, graphs[k].name, graphs[k].metric, &d->graphs[k]);
		d->y += at == a_line - 1;
	}
}

/* --- groups --- */

enum group_column {
	GROUP_NUMBER,
	GROUP_ROLE,
	GROUP_LEADER,
	GROUP_TERM,
	GROUP_FIRST,
	GROUP_LAST,
	GROUP_SYNCED,
	GROUP_COMMITTED,
	GROUP_APPLIED,
	GROUP_SNAPSHOT,
	GROUP_LAG,
	GROUP_LAG_MS,
	GROUP_COLUMNS
};

static const char *const group_titles[GROUP_COLUMNS] = {
	"GROUP",  "ROLE",      "LEADER",  "TERM",     "FIRST", "LAST",
	"SYNCED", "COMMITTED", "APPLIED", "SNAPSHOT", "LAG",   "LAG MS"};

static void group_texts(const struct drawing *d, const struct group_status *g,
			char (*texts)[LINK_NAME_MAX])
{
	const uint64_t numbers[GROUP_COLUMNS] = {
		[GROUP_TERM] = g->term,		  [GROUP_FIRST] = g->first,
		[GROUP_LAST] = g->last,		  [GROUP_SYNCED] = g->synced,
		[GROUP_COMMITTED] = g->committed, [GROUP_APPLIED] = g->applied,
		[GROUP_SNAPSHOT] = g->snapshot,	  [GROUP_LAG] = g->lag_entries,
	};

	for (size_t c = GROUP_TERM; c < GROUP_LAG_MS; c++)
		snprintf(texts[c], sizeof texts[c], "%llu", (unsigned long long)numbers[c]);
	snprintf(texts[GROUP_NUMBER], sizeof texts[0], g->group ? "%u" : "meta", g->group);
	snprintf(texts[GROUP_ROLE], sizeof texts[0], "%s", role_name((enum role)g->role));
	snprintf(texts[GROUP_LEADER], sizeof texts[0], "%s",
		 model_node_name(d->ui->model, g->leader));
	snprintf(texts[GROUP_LAG_MS], sizeof texts[0], "%.1f", g->lag_ms);
}

static void draw_groups(struct drawing *d)
{
	static const int needed[GROUP_COLUMNS] = {5, 9, 7, 5, 9, 9, 9, 9, 9, 9, 6, 7};
	static const int ranks[GROUP_COLUMNS] = {0, 0, 1, 1, 6, 2, 5, 0, 3, 4, 7, 8};
	int widths[GROUP_COLUMNS];

	if (!d->s || !d->s->groups_n)
		return;
	frame_columns(d->p.w, GROUP_COLUMNS, needed, ranks, -1, widths);
	for (uint32_t k = 0; k <= d->s->groups_n; k++, d->y++) {
		const struct group_status *g = k ? &d->s->groups[k - 1] : NULL;
		char texts[GROUP_COLUMNS][LINK_NAME_MAX];
		if (g)
			group_texts(d, g, texts);
		for (int c = 0, x = 0; c < GROUP_COLUMNS; c++) {
			enum style style =
				!g				 ? STYLE_HEAD
				: c == GROUP_LEADER && g->leader ? style_of_node(g->leader)
				: c == GROUP_LEADER		 ? STYLE_WARN
				: c == GROUP_TERM		 ? style_of_term(g->term)
				: c == GROUP_ROLE && g->role == ROLE_LEADER ? STYLE_LEADER
									    : STYLE_PLAIN;
			if (widths[c])
				x = pane_cell(d->p, d->y, x, widths[c],
					      c != GROUP_ROLE && c != GROUP_LEADER &&
						      c != GROUP_NUMBER,
					      style, g ? texts[c] : group_titles[c]) +
				    1;
		}
	}
}

/* --- links --- */

/* Describes a link's state, and returns its style. */
static void link_words(const struct sample *s, const struct link_status *l, char *ret_text,
		       size_t size, enum style *ret_style, enum glyph *ret_glyph)
{
	char faults[100];
	uint32_t left_ms = sample_faults(s, l->peer, faults, sizeof faults);
	const char *ways = l->cut_in && l->cut_out ? "cut"
			   : l->cut_in		   ? "cut: inbound"
						   : "cut: outbound";
	bool silent = l->up && l->heard_ms >= WAY_SILENT_MS;

	*ret_style = STYLE_BAD;
	*ret_glyph = GLYPH_CROSS;
	if (l->cut_in || l->cut_out) {
		snprintf(ret_text, size, "%s, %u s left", ways, (l->fault_left_ms + 999) / 1000);
		return;
	}
	if (l->up && faults[0]) {
		snprintf(ret_text, size, "%s, %u s left", faults, (left_ms + 999) / 1000);
		*ret_style = STYLE_WARN;
		return;
	}
	snprintf(ret_text, size, "%s", silent ? "silent" : l->up ? "connected" : "no connection");
	if (l->up) {
		*ret_style = silent ? STYLE_WARN : STYLE_GOOD;
		*ret_glyph = silent ? GLYPH_HALF : GLYPH_UP;
	}
}

static void draw_links(struct drawing *d)
{
	for (uint32_t k = 0; d->s && k < d->s->links_n; k++, d->y++) {
		const struct link_status *l = &d->s->links[k];
		char text[64], words[128], queued[24];
		enum style style;
		enum glyph glyph;
		link_words(d->s, l, words, sizeof words, &style, &glyph);
		if (k == 0) {
			int x = pane_cell(d->p, d->y, 0, 15, false, STYLE_HEAD, "LINK TO");
			x = pane_cell(d->p, d->y, x + 1, 9, true, STYLE_HEAD, "RTT MS");
			x = pane_cell(d->p, d->y, x + 1, 10, true, STYLE_HEAD, "HEARD MS");
			x = pane_cell(d->p, d->y, x + 1, 9, true, STYLE_HEAD, "QUEUED");
			pane_put(d->p, d->y++, x + 2, STYLE_HEAD, "STATE");
		}
		pane_glyph(d->p, d->y, 0, style, glyph);
		int x = pane_cell(d->p, d->y, 2, 13, false, style_of_node(l->peer),
				  model_node_name(d->ui->model, l->peer));
		snprintf(text, sizeof text, l->rtt_us < 0 ? "-" : "%.2f", (double)l->rtt_us / 1000);
		x = pane_cell(d->p, d->y, x + 1, 9, true, STYLE_PLAIN, text);
		snprintf(text, sizeof text, l->heard_ms < 0 ? "-" : "%lld", (long long)l->heard_ms);
		x = pane_cell(d->p, d->y, x + 1, 10, true, STYLE_PLAIN, text);
		graph_number((double)l->queued_bytes, GRAPH_BYTES, queued, sizeof queued);
		x = pane_cell(d->p, d->y, x + 1, 9, true, STYLE_PLAIN, queued);
		pane_put(d->p, d->y, x + 2, style == STYLE_GOOD ? STYLE_DIM : STYLE_WARN, words);
	}
}

/* Draws the groups, with the links beside them if there is room, otherwise below. */
static void draw_groups_and_links(struct drawing *d, int gap)
{
	struct drawing right = *d;

	if (d->p.w < BESIDE_WIDTH) {
		draw_groups(d);
		d->y += d->s && d->s->links_n ? gap : 0;
		draw_links(d);
		return;
	}
	d->p.w /= 2;
	right.p = pane_part(right.p, 0, d->p.w + 2, right.p.h, right.p.w);
	draw_groups(d);
	draw_links(&right);
	d->p.w = d->p.w + 2 + right.p.w;
	d->y = right.y > d->y ? right.y : d->y;
}

/* Returns 1 if there is room for blank lines between the parts. */
static int gap_of(const struct drawing *d)
{
	int groups = d->s && d->s->groups_n ? (int)d->s->groups_n + 1 : 0;
	int links = d->s && d->s->links_n ? (int)d->s->links_n + 1 : 0;
	int needed = d->y + NODE_GRAPHS / graphs_a_line(d) + groups + links + 1;

	return needed + 3 <= d->p.h;
}

/* --- its log --- */

/* Draws the newest lines in the remaining room. */
static void draw_log(struct drawing *d)
{
	uint64_t until = model_lines_until(d->ui->model, d->ui->at_us), found[LOG_LINES_MAX];
	int room = d->p.h - d->y - 2, n = 0;

	room = room < LOG_LINES_MAX ? room : LOG_LINES_MAX;
	for (uint64_t back = 0; back < until && back < LOG_LOOK_MAX && n < room; back++) {
		const struct log_line *line = model_line(d->ui->model, until - back);
		if (!line)
			break;
		if (line->node == d->node->id)
			found[n++] = until - back;
	}
	if (n == 0)
		return;
	d->y++;
	pane_put(d->p, d->y++, 0, STYLE_HEAD, "LOG");
	while (n-- > 0) {
		const struct log_line *line = model_line(d->ui->model, found[n]);
		enum style style = line->level == LOG_ERROR  ? STYLE_BAD
				   : line->level == LOG_WARN ? STYLE_WARN
							     : STYLE_PLAIN;
		char when[32];
		clock_format(line->at_us, when);
		int x = pane_printf(d->p, d->y, 0, STYLE_DIM, "%.12s %-5s %.*s", when + 11,
				    log_level_name(line->level), (int)line->part_n, line->part);
		pane_put(d->p, d->y++, x + 1, style, line->text);
	}
}

int node_details_draw(const struct ui *ui, struct pane p, size_t node, int top,
		      struct series *graphs)
{
	struct drawing d = {.ui = ui,
			    .p = p,
			    .i = node,
			    .node = model_node(ui->model, node),
			    .s = model_at(ui->model, node, ui->at_us),
			    .graphs = graphs,
			    .y = -top};

	draw_title(&d);
	if (d.node->why[0])
		pane_put(p, d.y++, 0, STYLE_WARN, d.node->why);
	draw_following(&d);
	draw_problems(&d);
	draw_faults(&d);
	/* The last values of a node that is gone are not current. */
	if (d.s && (d.s->state != NODE_UP || !d.s->reported))
		d.s = NULL;
	int gap = gap_of(&d);
	draw_graphs(&d);
	d.y += gap;
	draw_groups_and_links(&d, gap);
	d.y += d.s ? gap : 0;
	draw_places(&d);
	int lines = d.y + top;
	if (top == 0)
		draw_log(&d);
	return lines;
}
