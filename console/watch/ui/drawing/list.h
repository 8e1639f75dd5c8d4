/* The cursor and the visible part of a list that may be longer than its place on the screen.
 *
 * Pure: rows are only numbers here. While the list grows at its end, the cursor stays on its row,
 * or stays at the end if it was there (`follow`).
 */
#ifndef DROVER_CONSOLE_WATCH_UI_DRAWING_LIST_H
#define DROVER_CONSOLE_WATCH_UI_DRAWING_LIST_H

#include <stddef.h>

struct list {
	size_t n;      /* rows */
	size_t cursor; /* < n, or 0 */
	size_t top;    /* the first row shown */
	size_t room;   /* rows that fit */
	bool follow;   /* the cursor stays at the end */
};

/* Call it before drawing, with the current number of rows and how many fit. */
void list_fit(struct list *l, size_t n, size_t room);
/* Handles Up, Down, PgUp, PgDn, Home, End and the wheel; false: another key. `follows`: a cursor at
 * the end stays there as rows are added. */
bool list_press(struct list *l, unsigned key, bool follows);
/* The same for a text without a cursor: scrolls it. */
bool list_scroll(struct list *l, unsigned key, bool follows);
void list_go(struct list *l, size_t row);
/* Returns the row at a line of the list's pane; false: there is none. */
bool list_at(const struct list *l, int line, size_t *ret_row);

#endif
