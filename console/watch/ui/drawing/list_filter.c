#include "console/watch/ui/drawing/list_filter.h"

#include <stdlib.h>

void list_filter_init(struct list_filter *s, size_t max)
{
	*s = (struct list_filter){.numbers = malloc(max * sizeof *s->numbers), .max = max};
}

void list_filter_done(struct list_filter *s)
{
	free(s->numbers);
}

void list_filter_change(struct list_filter *s)
{
	s->stale = true;
}

uint64_t list_filter_at(const struct list_filter *s, size_t row)
{
	return row < s->n ? s->numbers[(s->first + row) % s->max] : 0;
}

/* Returns the number of rows up to and including this item number. */
static size_t rows_until(const struct list_filter *s, uint64_t number)
{
	size_t low = 0, high = s->n;

	while (low < high) {
		size_t middle = low + (high - low) / 2;
		if (list_filter_at(s, middle) <= number)
			low = middle + 1;
		else
			high = middle;
	}
	return low;
}

static void update(struct list_filter *s, const struct list_filter_items *items)
{
	if (s->stale) {
		s->n = 0;
		s->seen = 0;
		s->stale = false;
	}
	size_t gone = rows_until(s, items->first - 1);
	s->first = (s->first + gone) % s->max;
	s->n -= gone;
	for (uint64_t i = s->seen < items->first ? items->first : s->seen + 1;
	     i <= items->last && s->n < s->max; i++) {
		if (items->wanted(items->ctx, i))
			s->numbers[(s->first + s->n++) % s->max] = i;
	}
	s->seen = items->last;
}

void list_filter_fit(struct list_filter *s, const struct list_filter_items *items, struct list *l,
		     size_t room)
{
	uint64_t at = list_filter_at(s, l->cursor);
	size_t line = l->cursor - l->top;

	if (s->numbers && items->first > 0)
		update(s, items);
	if (at > 0) {
		size_t until = rows_until(s, at);
		l->cursor = until > 0 ? until - 1 : 0;
		l->top = l->cursor > line ? l->cursor - line : 0;
	}
	list_fit(l, rows_until(s, items->shown), room);
}
