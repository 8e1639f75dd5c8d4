/* The table of nodes: the content of its cells, its order, and the widths of its columns.
 *
 * Pure, except for node_table_draw. The data groups of a node are combined as in `drover status`:
 * indexes are added, and the lag is the largest one.
 */
#ifndef DROVER_CONSOLE_WATCH_UI_VIEWS_NODE_TABLE_H
#define DROVER_CONSOLE_WATCH_UI_VIEWS_NODE_TABLE_H

#include "common/config/conf.h"
#include "console/watch/model/model.h"
#include "console/watch/ui/drawing/list.h"
#include "console/watch/ui/drawing/pane.h"
#include "console/watch/ui/views/spark.h"

enum node_column {
	NODE_COLUMN_STATE,
	NODE_COLUMN_NAME,
	NODE_COLUMN_ROLE,
	NODE_COLUMN_TROUBLE, /* only if a node has any */
	NODE_COLUMN_FOLLOWS, /* only if there are replicas */
	NODE_COLUMN_TERM,
	NODE_COLUMN_COMMITTED,
	NODE_COLUMN_APPLIED,
	NODE_COLUMN_LAG,
	NODE_COLUMN_LAG_MS,
	NODE_COLUMN_LAG_GRAPH,
	NODE_COLUMN_WRITES,
	NODE_COLUMN_WRITES_GRAPH,
	NODE_COLUMN_READS,
	NODE_COLUMN_COMMIT,
	NODE_COLUMN_UPTIME,
	NODE_COLUMN_MEMORY,
	NODE_COLUMN_PID,
	NODE_COLUMN_RPC,
	NODE_COLUMNS
};

struct node_order {
	enum node_column column;
	bool falling;
};

/* Must be zeroed before its first use. */
struct node_table {
	const struct model *model;
	uint64_t at_us, span_us;
	const char *filter;	  /* for name, role and trouble; NULL: none */
	uint64_t selected;	  /* bit i: node i is selected */
	int widths[NODE_COLUMNS]; /* 0: the column is hidden */
	size_t n;
	size_t order[CONF_NODES_MAX]; /* indexes of the nodes, in the order of the rows */
	struct series lags[CONF_NODES_MAX], writes[CONF_NODES_MAX]; /* by index of the node */
};

/* In either direction, nodes whose value is unknown come last, and equal ones are sorted by id. */
void node_table_fill(struct node_table *t, const struct model *m, uint64_t at_us,
		     const struct node_order *order, int width);
/* Returns the column at x, or NODE_COLUMNS. */
enum node_column node_table_column_at(const struct node_table *t, int x);
/* Returns the next or the previous column that is visible and sortable. */
enum node_column node_table_next_column(const struct node_table *t, enum node_column column,
					bool back);
/* "COMMITTED" */
const char *node_column_title(enum node_column column);

/* Parses a value of drover.ini such as "lag, falling". An invalid value means the order of ids. */
struct node_order node_order_parse(const char *text);
void node_order_print(const struct node_order *order, char *ret_text, size_t size);

/* Draws the headings in the first line, then the visible rows of the list. */
void node_table_draw(struct node_table *t, struct pane p, const struct list *list,
		     const struct node_order *order);

/* The rows as JSON objects, with all columns. */
json_t *node_table_rows(const struct node_table *t);

/* The symbol for a node's state. */
enum glyph node_state_glyph(enum node_state state);
enum style node_state_style(enum node_state state);
/* Returns the width of the longest name. */
int node_name_width(const struct model *m, int most);

#endif
