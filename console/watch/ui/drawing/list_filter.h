/* Keeps the rows of a long list that pass a filter, while the list grows at its end and its oldest
 * items are dropped.
 *
 * Items have permanent numbers. Each item is examined once, when it is new; a new filter examines
 * all of them again.
 *
 * Threads: one.
 */
#ifndef DROVER_CONSOLE_WATCH_UI_DRAWING_LIST_FILTER_H
#define DROVER_CONSOLE_WATCH_UI_DRAWING_LIST_FILTER_H

#include "console/watch/ui/drawing/list.h"

#include <stdint.h>

struct list_filter {
	uint64_t *numbers; /* a ring */
	size_t max, first, n;
	uint64_t seen; /* the newest item that was examined */
	bool stale;    /* the filter has changed */
};

struct list_filter_items {
	uint64_t first, last; /* numbered from 1; 0: there are none */
	uint64_t shown;	      /* later ones are newer than the shown moment */
	bool (*wanted)(const void *ctx, uint64_t number);
	const void *ctx;
};

/* max: the largest possible number of items. If there is no memory, no item ever passes. */
void list_filter_init(struct list_filter *s, size_t max);
void list_filter_done(struct list_filter *s);

/* Call it when `wanted` will return other results from now on. */
void list_filter_change(struct list_filter *s);
/* Call it before drawing, instead of list_fit. The cursor stays at its item, or else moves to the
 * one before. */
void list_filter_fit(struct list_filter *s, const struct list_filter_items *items, struct list *l,
		     size_t room);

/* Returns the item's number in a row; 0: there is no such row. */
uint64_t list_filter_at(const struct list_filter *s, size_t row);

#endif
