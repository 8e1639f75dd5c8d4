#include "console/watch/ui/views/node_table.h"

#include "console/text/output.h"
#include "console/watch/ui/drawing/graph.h"
#include "console/watch/ui/frame.h"
#include "console/watch/ui/list_keys.h"

#include <math.h>
#include <stdio.h>
#include <string.h>

#define NAME_WIDTH_MIN 5
#define NAME_WIDTH_MAX 16
#define GRAPH_WIDTH_MIN 8
#define GRAPH_WIDTH_MAX 60

/* A node at the shown moment, with its data groups combined. */
struct row {
	const struct model *model;
	size_t i;
	const struct model_node *node;
	const struct sample *s; /* NULL: nothing is known */
	bool reported;		/* its numbers are current */
	unsigned groups, leads;
	enum role role; /* of group 1 */
	uint64_t term, committed, applied, lag_entries;
	double lag_ms;
	char trouble[TROUBLE_TEXT_MAX];
};

static void row_of(const struct model *m, size_t i, uint64_t at_us, struct row *ret_row)
{
	struct row r = {.model = m, .i = i, .node = model_node(m, i), .s = model_at(m, i, at_us)};

	r.reported = r.s && r.s->state == NODE_UP && r.s->reported;
	for (uint32_t k = 0; r.reported && k < r.s->groups_n; k++) {
		const struct group_status *g = &r.s->groups[k];
		if (g->group == 0)
			continue;
		if (r.groups++ == 0) {
			r.role = g->role;
			r.term = g->term;
		}
		r.leads += g->role == ROLE_LEADER;
		r.committed += g->committed;
		r.applied += g->applied;
		r.lag_entries = g->lag_entries > r.lag_entries ? g->lag_entries : r.lag_entries;
		r.lag_ms = fmax(r.lag_ms, g->lag_ms);
	}
	model_trouble(m, i, at_us, r.trouble);
	*ret_row = r;
}

/* --- cells --- */

enum glyph node_state_glyph(enum node_state state)
{
	return state == NODE_UP ? GLYPH_UP : state == NODE_DOWN ? GLYPH_DOWN : GLYPH_HALF;
}

enum style node_state_style(enum node_state state)
{
	return state == NODE_UP ? STYLE_GOOD : state == NODE_DOWN ? STYLE_BAD : STYLE_WARN;
}

static enum style role_cell(const struct row *r, char *text, size_t size)
{
	if (strcmp(r->node->role, "removed") == 0) {
		snprintf(text, size, "removed");
		return STYLE_DIM;
	}
	if (!r->s || r->s->state != NODE_UP || !r->reported) {
		enum node_state state =
			r->s && r->s->state != NODE_UP ? r->s->state : NODE_UNREACHABLE;
		snprintf(text, size, "%s", r->s ? node_state_name(state) : "-");
		return r->s ? node_state_style(state) : STYLE_DIM;
	}
	if (r->groups > 1 && r->leads) {
		snprintf(text, size, "leader %u/%u", r->leads, r->groups);
		return STYLE_LEADER;
	}
	snprintf(text, size, "%s", role_name(r->role));
	return r->role == ROLE_LEADER	   ? STYLE_LEADER
	       : r->role == ROLE_CANDIDATE ? STYLE_WARN
					   : STYLE_PLAIN;
}

static bool is_replica(const struct model_node *node)
{
	return strcmp(node->role, "replica") == 0;
}

static enum style follows_cell(const struct row *r, char *text, size_t size)
{
	if (!is_replica(r->node) || !r->reported) {
		snprintf(text, size, "-");
		return STYLE_DIM;
	}
	snprintf(text, size, "%s %s",
		 r->s->source ? model_node_name(r->model, r->s->source) : "nobody",
		 r->s->sync_state);
	return strcmp(r->s->sync_state, "synced") == 0 ? STYLE_PLAIN : STYLE_WARN;
}

/* Returns the value to sort by, which most columns also show. NAN: unknown. */
static double value_of(const struct row *r, enum node_column column)
{
	static const double by_state[] = {
		[NODE_UP] = 0, [NODE_PAUSED] = 1, [NODE_UNREACHABLE] = 2, [NODE_DOWN] = 3};

	if (column == NODE_COLUMN_NAME || column == NODE_COLUMN_RPC)
		return (double)r->i;
	if (column == NODE_COLUMN_STATE)
		return r->s ? by_state[r->s->state] : NAN;
	if (column == NODE_COLUMN_TROUBLE)
		return !r->trouble[0];
	if (column == NODE_COLUMN_PID)
		return r->s && r->s->pid && r->s->state != NODE_DOWN ? r->s->pid : NAN;
	if (!r->reported)
		return NAN;
	switch (column) {
	case NODE_COLUMN_ROLE:
		return r->leads ? -(double)r->leads : (double)r->role;
	case NODE_COLUMN_FOLLOWS:
		return is_replica(r->node) ? r->s->source : NAN;
	case NODE_COLUMN_TERM:
		/* Terms of different groups are unrelated. */
		return r->groups == 1 ? (double)r->term : NAN;
	case NODE_COLUMN_COMMITTED:
		return (double)r->committed;
	case NODE_COLUMN_APPLIED:
		return (double)r->applied;
	case NODE_COLUMN_LAG:
		return (double)r->lag_entries;
	case NODE_COLUMN_LAG_MS:
		return r->lag_ms;
	case NODE_COLUMN_WRITES:
		return r->s->writes_per_s;
	case NODE_COLUMN_READS:
		return r->s->reads_per_s;
	case NODE_COLUMN_COMMIT:
		return sample_latency_ms(r->s, true);
	case NODE_COLUMN_UPTIME:
		return r->s->uptime_s;
	case NODE_COLUMN_MEMORY:
		return r->s->rss_bytes ? (double)r->s->rss_bytes : NAN;
	default:
		return NAN;
	}
}

static enum style number_cell(const struct row *r, enum node_column column, char *text, size_t size)
{
	double value = value_of(r, column);

	if (isnan(value)) {
		snprintf(text, size, "-");
		return STYLE_DIM;
	}
	switch (column) {
	case NODE_COLUMN_UPTIME:
		output_uptime(value, text, size);
		break;
	case NODE_COLUMN_MEMORY:
		graph_measured(value, GRAPH_BYTES, text, size);
		break;
	case NODE_COLUMN_LAG_MS:
	case NODE_COLUMN_COMMIT:
	case NODE_COLUMN_WRITES:
	case NODE_COLUMN_READS:
		snprintf(text, size, value < 999.95 ? "%.1f" : "%.0f", value);
		break;
	default:
		snprintf(text, size, "%.0f", value);
	}
	bool lags = (column == NODE_COLUMN_LAG || column == NODE_COLUMN_LAG_MS) &&
		    r->lag_entries > CLUSTER_LAG_ENTRIES;
	return lags ? STYLE_WARN : STYLE_PLAIN;
}

/* --- columns --- */

int node_name_width(const struct model *m, int most)
{
	int widest = 0;

	for (size_t i = 0; i < model_nodes(m); i++) {
		int width = pane_width(model_node(m, i)->name);
		widest = width > widest ? width : widest;
	}
	return widest < most ? widest : most;
}

static const struct {
	const char *title;
	const char *name; /* in drover.ini; NULL: not sortable */
	int width;
	int rank; /* columns with a higher rank are dropped first */
	bool left;
} columns[NODE_COLUMNS] = {
	[NODE_COLUMN_STATE] = {"", "state", 3, 0, true}, /* also shows the selection */
	[NODE_COLUMN_NAME] = {"NODE", "id", 0, 0, true},
	[NODE_COLUMN_ROLE] = {"ROLE", "role", 11, 0, true},
	[NODE_COLUMN_TROUBLE] = {"PROBLEM", "problem", 0, 0, true},
	[NODE_COLUMN_FOLLOWS] = {"FOLLOWS", "follows", 15, 2, true},
	[NODE_COLUMN_TERM] = {"TERM", "term", 5, 1, false},
	[NODE_COLUMN_COMMITTED] = {"COMMITTED", "committed", 9, 3, false},
	[NODE_COLUMN_APPLIED] = {"APPLIED", "applied", 9, 9, false},
	[NODE_COLUMN_LAG] = {"LAG", "lag", 6, 1, false},
	[NODE_COLUMN_LAG_MS] = {"LAG MS", "lag_ms", 7, 5, false},
	[NODE_COLUMN_LAG_GRAPH] = {"", NULL, GRAPH_WIDTH_MIN, 8, true},
	[NODE_COLUMN_WRITES] = {"WRITES/S", "writes", 8, 1, false},
	[NODE_COLUMN_WRITES_GRAPH] = {"", NULL, GRAPH_WIDTH_MIN, 4, true},
	[NODE_COLUMN_READS] = {"READS/S", "reads", 8, 10, false},
	[NODE_COLUMN_COMMIT] = {"P99 MS", "p99_ms", 7, 7, false},
	[NODE_COLUMN_UPTIME] = {"UPTIME", "uptime", 7, 6, false},
	[NODE_COLUMN_MEMORY] = {"MEMORY", "memory", 7, 11, false},
	[NODE_COLUMN_PID] = {"PID", "pid", 8, 12, false},
	[NODE_COLUMN_RPC] = {"RPC", "rpc", 21, 13, true},
};

const char *node_column_title(enum node_column column)
{
	return column == NODE_COLUMN_STATE ? "STATE" : columns[column].title;
}

static bool is_graph(enum node_column column)
{
	return columns[column].name == NULL;
}

struct node_order node_order_parse(const char *text)
{
	struct node_order order = {.column = NODE_COLUMN_NAME};
	char item[CONF_LIST_MAX];

	while (conf_list_next(&text, item, sizeof item)) {
		for (enum node_column c = 0; c < NODE_COLUMNS; c++) {
			if (!is_graph(c) && strcmp(item, columns[c].name) == 0)
				order.column = c;
		}
		order.falling |= strcmp(item, "falling") == 0;
	}
	return order;
}

void node_order_print(const struct node_order *order, char *ret_text, size_t size)
{
	snprintf(ret_text, size, "%s%s", columns[order->column].name,
		 order->falling ? ", falling" : "");
}

/* Gives the remaining room to graphs, up to a limit. */
static void widen_graphs(int *widths, int room)
{
	int *const graphs[] = {&widths[NODE_COLUMN_WRITES_GRAPH], &widths[NODE_COLUMN_LAG_GRAPH]};

	for (size_t i = 0; i < NODE_COLUMNS; i++)
		room -= widths[i] ? widths[i] + 1 : 0;
	for (bool grown = true; grown;) {
		grown = false;
		for (size_t k = 0; k < 2 && room >= 0; k++) {
			if (*graphs[k] == 0 || *graphs[k] >= GRAPH_WIDTH_MAX)
				continue;
			++*graphs[k];
			room--;
			grown = true;
		}
	}
}

static void fit_columns(const struct model *m, int room, int trouble, int *ret_widths)
{
	int widths[NODE_COLUMNS], ranks[NODE_COLUMNS], name = node_name_width(m, NAME_WIDTH_MAX);
	bool replicas = false;

	for (size_t i = 0; i < model_nodes(m); i++)
		replicas |= is_replica(model_node(m, i));
	for (size_t c = 0; c < NODE_COLUMNS; c++) {
		widths[c] = columns[c].width;
		ranks[c] = columns[c].rank;
	}
	widths[NODE_COLUMN_NAME] = name > NAME_WIDTH_MIN ? name : NAME_WIDTH_MIN;
	/* Round the width up, so that columns stay in place while numbers in the text change. */
	trouble = (trouble + 7) / 8 * 8;
	widths[NODE_COLUMN_TROUBLE] = trouble < room / 2 ? trouble : room / 2;
	if (!replicas)
		widths[NODE_COLUMN_FOLLOWS] = 0;
	frame_columns(room, NODE_COLUMNS, widths, ranks, -1, ret_widths);
	widen_graphs(ret_widths, room);
}

enum node_column node_table_column_at(const struct node_table *t, int x)
{
	int end = 0;

	for (enum node_column c = 0; c < NODE_COLUMNS; c++) {
		end += t->widths[c] ? t->widths[c] + 1 : 0;
		if (x >= 0 && x < end) /* a graph belongs to the number before it */
			return is_graph(c) ? c - 1 : c;
	}
	return NODE_COLUMNS;
}

enum node_column node_table_next_column(const struct node_table *t, enum node_column column,
					bool back)
{
	do
		column = (column + (back ? NODE_COLUMNS - 1 : 1)) % NODE_COLUMNS;
	while (is_graph(column) || (t->widths[column] == 0 && column != NODE_COLUMN_NAME));
	return column;
}

/* --- order --- */

static bool comes_before(double a, double b, bool falling)
{
	if (isnan(a) || isnan(b))
		return !isnan(a) && isnan(b);
	return falling ? a > b : a < b;
}

static enum style cell_of(const struct row *r, enum node_column c, char *text, size_t size)
{
	switch (c) {
	case NODE_COLUMN_NAME:
		snprintf(text, size, "%s", r->node->name);
		return style_of_node(r->node->id);
	case NODE_COLUMN_ROLE:
		return role_cell(r, text, size);
	case NODE_COLUMN_TROUBLE:
		snprintf(text, size, "%s", r->trouble);
		return STYLE_WARN;
	case NODE_COLUMN_FOLLOWS:
		return follows_cell(r, text, size);
	case NODE_COLUMN_RPC:
		snprintf(text, size, "%s", r->node->rpc);
		return STYLE_PLAIN;
	default:
		return number_cell(r, c, text, size);
	}
}

static bool passes(const struct node_table *t, const struct row *r)
{
	char role[32], text[512];

	role_cell(r, role, sizeof role);
	snprintf(text, sizeof text, "%s %s %s", r->node->name, role, r->trouble);
	return !t->filter || list_keys_match(t->filter, text);
}

json_t *node_table_rows(const struct node_table *t)
{
	json_t *rows = json_array();
	char text[CONF_ADDRESS_MAX];

	for (size_t i = 0; i < t->n && t->order[i] < model_nodes(t->model); i++) {
		json_t *row = json_object();
		struct row r;
		row_of(t->model, t->order[i], t->at_us, &r);
		for (enum node_column c = NODE_COLUMN_NAME; c < NODE_COLUMNS; c++) {
			if (is_graph(c))
				continue;
			double v = value_of(&r, c);
			cell_of(&r, c, text, sizeof text);
			json_object_set_new(row, c == NODE_COLUMN_NAME ? "node" : columns[c].name,
					    columns[c].left ? json_string(text)
					    : isnan(v)	    ? json_null()
					    : v == floor(v) ? json_integer((json_int_t)v)
							    : json_real(v));
		}
		json_array_append_new(rows, row);
	}
	return rows;
}

void node_table_fill(struct node_table *t, const struct model *m, uint64_t at_us,
		     const struct node_order *order, int width)
{
	double values[CONF_NODES_MAX];
	int trouble = 0;
	size_t n = model_nodes(m);

	t->model = m;
	t->at_us = at_us;
	t->n = 0;
	/* Insertion sort: there are few nodes, they are nearly sorted, and it is stable. */
	for (size_t i = 0; i < n && i < CONF_NODES_MAX; i++) {
		struct row r;
		row_of(m, i, at_us, &r);
		if (!passes(t, &r))
			continue;
		size_t k = t->n++;
		trouble = pane_width(r.trouble) > trouble ? pane_width(r.trouble) : trouble;
		double value = value_of(&r, order->column);
		for (; k > 0 && comes_before(value, values[k - 1], order->falling); k--) {
			values[k] = values[k - 1];
			t->order[k] = t->order[k - 1];
		}
		values[k] = value;
		t->order[k] = i;
	}
	/* One column is reserved for the sort symbol after the last title. */
	fit_columns(m, width - 1, trouble, t->widths);
}

/* --- drawing --- */

static void draw_head(const struct node_table *t, struct pane p, const struct node_order *order)
{
	int x = 0;

	for (enum node_column c = 0; c < NODE_COLUMNS; c++) {
		const char *title = columns[c].title;
		int width = t->widths[c];
		bool sorted = c == order->column;
		if (width == 0)
			continue;
		pane_cell(p, 0, x, width, !columns[c].left, sorted ? STYLE_STRONG : STYLE_HEAD,
			  title);
		/* After the title, or if necessary in the gap between the columns. */
		if (sorted)
			pane_glyph(p, 0, x + (columns[c].left ? pane_width(title) : width),
				   STYLE_STRONG, order->falling ? GLYPH_FALLING : GLYPH_RISING);
		x += width + 1;
	}
}

/* Updates one column's graphs. Returns the highest value of all nodes, so that their graphs use the
 * same scale. */
static double take_graphs(struct node_table *t, struct series *graphs, enum metric metric,
			  int width)
{
	const struct timeline line = timeline_of(t->at_us, t->span_us, width);
	double top = 0;

	for (size_t i = 0; i < model_nodes(t->model) && width > 0; i++) {
		series_take(&graphs[i], t->model, i, metric, -1, &line);
		top = fmax(top, spark_top(&graphs[i]));
	}
	return top;
}

static void draw_state(const struct node_table *t, struct pane p, int y, const struct row *r)
{
	if (t->selected >> r->i & 1)
		pane_glyph(p, y, 0, STYLE_SELECTED, GLYPH_MARK);
	if (r->s)
		pane_glyph(p, y, 2, node_state_style(r->reported ? NODE_UP : r->s->state),
			   node_state_glyph(r->s->state));
	else
		pane_put(p, y, 2, STYLE_DIM, "-");
}

static void draw_row(const struct node_table *t, struct pane p, int y, size_t i, double lag_top,
		     double writes_top)
{
	struct row r;
	int x = 0;

	row_of(t->model, i, t->at_us, &r);
	draw_state(t, p, y, &r);
	for (enum node_column c = 0; c < NODE_COLUMNS; c++) {
		char text[CONF_ADDRESS_MAX] = "";

		if (t->widths[c] == 0)
			continue;
		if (c == NODE_COLUMN_LAG_GRAPH) {
			spark_draw(p, y, x, STYLE_WARN, &t->lags[i], lag_top);
		} else if (c == NODE_COLUMN_WRITES_GRAPH) {
			spark_draw(p, y, x, style_of_node(r.node->id), &t->writes[i], writes_top);
		} else if (c != NODE_COLUMN_STATE) {
			enum style style = cell_of(&r, c, text, sizeof text);
			pane_cell(p, y, x, t->widths[c], !columns[c].left, style, text);
		}
		x += t->widths[c] + 1;
	}
}

void node_table_draw(struct node_table *t, struct pane p, const struct list *list,
		     const struct node_order *order)
{
	double lag_top = take_graphs(t, t->lags, METRIC_LAG_MS, t->widths[NODE_COLUMN_LAG_GRAPH]);
	double writes_top =
		take_graphs(t, t->writes, METRIC_WRITES, t->widths[NODE_COLUMN_WRITES_GRAPH]);
	size_t row;

	draw_head(t, p, order);
	for (int line = 0; list_at(list, line, &row); line++) {
		draw_row(t, p, 1 + line, t->order[row], lag_top, writes_top);
		if (row == list->cursor)
			pane_paint(p, 1 + line, 0, p.w, STYLE_CURSOR);
	}
}
