/* A list that shows the JSON output of a command, which is repeated while the list is visible.
 *
 * The output is an array of rows, or an object with such an array and a "summary". The summary
 * and the command's errors stand above the rows. After a slow command the pause is longer, so that
 * watching does not burden the cluster.
 *
 * A struct listing_view is the state, or the start of the state, of views that use the functions
 * below.
 */
#ifndef DROVER_CONSOLE_WATCH_UI_VIEWS_LISTING_H
#define DROVER_CONSOLE_WATCH_UI_VIEWS_LISTING_H

#include "console/watch/ui/list_keys.h"
#include "console/watch/ui/views/grid.h"

struct listing_source {
	const char *const *argv;	  /* ends with NULL */
	const struct field *fields;	  /* NULL: those of the rows */
	const char *key;		  /* of the rows in an object */
	json_t *(*convert)(json_t *rows); /* returns new rows; may be NULL */
	const char *empty;		  /* shown if there are no rows */
	uint32_t every_ms;		  /* 0: once */
	uint32_t pause_factor; /* the pause is at least so many times the command's duration */
	bool from_end;	       /* the cursor starts at the last row */
};

struct listing_view {
	struct listing_source source;
	struct grid grid;
	uint32_t job;
	uint64_t loaded_us, due_us, drawn_us;
	char *summary, *errors;
	int rows_y; /* of the last drawing */
};

void listing_end(struct ui *ui, void *state);
void listing_draw(struct ui *ui, void *state, struct pane p);
bool listing_press(struct ui *ui, void *state, unsigned key);
void listing_click(struct ui *ui, void *state, int y, int x, bool twice);
json_t *listing_rows(struct ui *ui, void *state, size_t *ret_cursor);
bool listing_has_row(const struct ui *ui, const void *state);
void listing_show_row(struct ui *ui, void *state);
void listing_reload(struct ui *ui, void *state);

/* Opens a listing over the views, and runs its command once. Title and argv need not outlive the
 * call. */
void listing_open(struct ui *ui, const char *title, const struct listing_source *source);
/* The same for `drover search WHERE TERMS`. */
void listing_search(struct ui *ui, const char *where, const struct field *fields,
		    const char *terms);

/* clang-format off */
#define LISTING_FUNCTIONS \
	.end = listing_end, .press = listing_press, .click = listing_click, .rows = listing_rows
#define LISTING_KEYS \
	LIST_KEYS(NULL), {'r', NULL, "reload", "fetch the list again now", listing_reload, NULL, 0}
/* clang-format on */

#endif
