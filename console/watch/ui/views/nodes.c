/* Shows the nodes as a table, and the details of the node at the cursor, below the table or instead
 * of it. */
#include "console/watch/ui/views/node_keys.h"
#include "console/watch/ui/views/node_details.h"
#include "console/watch/ui/views/node_table.h"
#include "console/watch/ui/list_keys.h"

#include <curses.h>

#define DETAILS_MIN 6 /* minimum number of lines for the details below the table */

struct nodes {
	struct node_table table;
	struct list list;
	struct series graphs[NODE_GRAPHS]; /* for the details */
	bool open;			   /* the details of one node fill the view */
	int top;			   /* number of lines scrolled out */
	int room;			   /* lines available for the details */
	int lines;			   /* total number of lines of the details */
};

static void draw_failover(const struct ui *ui, const struct model_event *e, struct pane p, int y)
{
	char age[32];

	output_uptime((double)(ui->at_us - e->at_us) / 1e6, age, sizeof age);
	pane_put(p, y, pane_printf(p, y, 2, STYLE_DIM, "%s ago: ", age), STYLE_PLAIN, e->text);
}

static void draw_table(struct ui *ui, struct nodes *v, struct pane p,
		       const struct node_order *order)
{
	int below = p.h - 1 - (int)v->table.n - 1;
	const struct model_event *failover = model_last_failover(ui->model, ui->at_us);
	int rows = p.h - (failover ? 2 : 1);

	if (below >= DETAILS_MIN)
		rows = (int)v->table.n;
	list_fit(&v->list, v->table.n, (size_t)rows);
	/* Other views may have moved the cursor, and the order changes by itself. */
	for (size_t row = 0; row < v->table.n; row++) {
		if (v->table.order[row] == ui->node)
			list_go(&v->list, row);
	}
	/* Keys must not act on a node that the filter hides. */
	ui->node = v->table.n ? v->table.order[v->list.cursor] : ui->node;
	node_table_draw(&v->table, p, &v->list, order);
	if (failover)
		draw_failover(ui, failover, p, rows + 1);
	if (below >= DETAILS_MIN)
		node_details_draw(ui, pane_part(p, p.h - below, 0, below, p.w), ui->node, 0,
				  v->graphs);
}

static void draw(struct ui *ui, void *state, struct pane p)
{
	struct nodes *v = state;
	const struct node_order order = node_order_parse(ui->sort);

	if (ui_knows_nobody(ui, p))
		return;
	v->table.span_us = ui->span_us;
	v->table.selected = ui->selected;
	v->table.filter = ui_filter(ui, v);
	node_table_fill(&v->table, ui->model, ui->at_us, &order, p.w);
	if (!v->open) {
		draw_table(ui, v, p, &order);
		return;
	}
	v->room = p.h;
	v->lines = node_details_draw(ui, p, ui->node, v->top, v->graphs);
}

static void scroll_by(struct nodes *v, int lines)
{
	int last = v->lines > v->room ? v->lines - v->room : 0;

	v->top += lines;
	v->top = v->top > last ? last : v->top;
	v->top = v->top < 0 ? 0 : v->top;
}

static bool press_in_details(struct ui *ui, struct nodes *v, unsigned key)
{
	switch (key) {
	case KEY(KEY_UP):
	case KEY_WHEEL_UP:
		scroll_by(v, -1);
		return true;
	case KEY(KEY_DOWN):
	case KEY_WHEEL_DOWN:
		scroll_by(v, 1);
		return true;
	case KEY(KEY_PPAGE):
		scroll_by(v, -v->room);
		return true;
	case KEY(KEY_NPAGE):
		scroll_by(v, v->room);
		return true;
	case KEY(KEY_LEFT):
		ui->node = (ui->node + model_nodes(ui->model) - 1) % model_nodes(ui->model);
		return true;
	case KEY(KEY_RIGHT):
		ui->node = (ui->node + 1) % model_nodes(ui->model);
		return true;
	default:
		return false;
	}
}

static bool press(struct ui *ui, void *state, unsigned key)
{
	struct nodes *v = state;

	if (v->open && model_nodes(ui->model) > 0)
		return press_in_details(ui, v, key);
	if (!list_press(&v->list, key, false))
		return false;
	if (v->list.cursor < v->table.n)
		ui->node = v->table.order[v->list.cursor];
	return true;
}

static bool back(struct ui *ui, void *state)
{
	struct nodes *v = state;
	bool was = v->open || ui->selected;

	if (!v->open)
		ui->selected = 0;
	v->open = false;
	return was;
}

/* --- keys --- */

static void open_details(struct ui *ui, void *state)
{
	struct nodes *v = state;

	(void)ui;
	v->open = !v->open;
	v->top = 0;
}

static bool is_table(const struct ui *ui, const void *state)
{
	return node_keys_any(ui, state) && !((const struct nodes *)state)->open;
}

static bool is_open(const struct ui *ui, const void *state)
{
	return node_keys_any(ui, state) && ((const struct nodes *)state)->open;
}

static void sort_by(struct ui *ui, enum node_column column)
{
	struct node_order order = node_order_parse(ui->sort);
	/* For numbers the largest come first; names are in ascending order. */
	bool falls = column >= NODE_COLUMN_COMMITTED && column != NODE_COLUMN_RPC;

	order.falling = column == order.column ? !order.falling : falls;
	order.column = column;
	node_order_print(&order, ui->sort, sizeof ui->sort);
	ui_say(ui, STYLE_PLAIN, "sorted by %s%s", node_column_title(column),
	       order.falling ? ", largest first" : "");
}

static void sort_next(struct ui *ui, void *state)
{
	const struct nodes *v = state;

	sort_by(ui, node_table_next_column(&v->table, node_order_parse(ui->sort).column, false));
}

static void sort_previous(struct ui *ui, void *state)
{
	const struct nodes *v = state;

	sort_by(ui, node_table_next_column(&v->table, node_order_parse(ui->sort).column, true));
}

static void reverse(struct ui *ui, void *state)
{
	(void)state;
	sort_by(ui, node_order_parse(ui->sort).column);
}

static void click(struct ui *ui, void *state, int y, int x, bool twice)
{
	struct nodes *v = state;
	size_t row;

	if (v->open)
		return;
	if (y == 0) {
		enum node_column column = node_table_column_at(&v->table, x);
		if (column < NODE_COLUMNS)
			sort_by(ui, column);
		return;
	}
	if (!list_at(&v->list, y - 1, &row))
		return;
	ui->node = v->table.order[row];
	list_go(&v->list, row);
	if (x < 2)
		node_keys_mark(ui, NULL);
	else if (twice)
		open_details(ui, v);
}

static json_t *rows_of(struct ui *ui, void *state, size_t *ret_cursor)
{
	const struct nodes *v = state;

	(void)ui;
	*ret_cursor = v->list.cursor;
	return node_table_rows(&v->table);
}

static const struct key keys[] = {
	{KEY_RETURN, "Enter", "details", "show details of the node at the cursor", open_details,
	 is_table, 0},
	{KEY_RETURN, "Enter", "table", "back to the table (also Esc)", open_details, is_open, 0},
	NODE_KEYS,
	{'.', NULL, "sort", "sort by the next column, or click a heading", sort_next, is_table, 0},
	{',', NULL, NULL, "sort by the previous column", sort_previous, is_table, 0},
	{'O', NULL, NULL, "reverse the sort order", reverse, is_table, 0},
	LIST_KEYS(is_table),
	{0},
};

const struct view view_nodes = {
	.name = "nodes",
	.title = "Nodes",
	.state_bytes = sizeof(struct nodes),
	.draw = draw,
	.press = press,
	.back = back,
	.click = click,
	.rows = rows_of,
	.keys = keys,
};
