/* Shows rows, which are JSON objects, as a table that can be filtered and scrolls in both
 * directions.
 *
 * Threads: the console's only one.
 */
#ifndef DROVER_CONSOLE_WATCH_UI_VIEWS_GRID_H
#define DROVER_CONSOLE_WATCH_UI_VIEWS_GRID_H

#include "console/text/fields.h"
#include "console/watch/ui/drawing/list.h"
#include "console/watch/ui/ui.h"

struct grid_column {
	struct field field;
	int width;  /* of its widest value */
	bool right; /* aligned right, for numbers */
};

/* Zeroed: empty. */
struct grid {
	struct list list;
	json_t *all, *rows; /* `rows`: those of `all` that pass the filter */
	char filter[UI_FILTER_MAX];
	struct grid_column *columns;
	size_t columns_n;
	size_t left; /* the first visible column */
};

/* Takes its own reference. fields NULL: the keys of the first row. A cursor that was moved stays at
 * the row with the same "id". */
void grid_show(struct grid *g, json_t *rows, const struct field *fields);
void grid_done(struct grid *g);
void grid_filter(struct grid *g, const char *filter);

/* active: show the cursor. */
void grid_draw(struct grid *g, const struct model *m, struct pane p, bool active);
/* Handles the keys of list_press for rows, and Left and Right for columns; false: another key. */
bool grid_press(struct grid *g, unsigned key);
/* Scrolls by a page from the visible part, for when the cursor is hidden. */
void grid_scroll(struct grid *g, bool up);

/* The row at the cursor, or NULL. */
const json_t *grid_cursor(const struct grid *g);
/* The same as text, with one line for each value. The caller frees it. */
char *grid_row(const struct grid *g);

#endif
