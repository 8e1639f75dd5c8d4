/* Determines, for the lists that transactions append to and read, who appended each element and in
 * which order the elements are. This is the first half of checker_append.c's work.
 *
 * The longest read of a list determines the order. Every other read must be a prefix of it.
 *
 * Threads: one.
 */
#ifndef DROVER_CONSOLE_TESTING_HISTORY_LISTS_H
#define DROVER_CONSOLE_TESTING_HISTORY_LISTS_H

#include "console/testing/history/checker.h"

struct list_append {
	uint32_t key, value;
	uint32_t op;
	uint32_t step;
	bool last;     /* the last append to this key in its transaction */
	bool observed; /* some read contains it */
};

struct lists {
	struct checker *c;
	struct list_append *appends; /* in order of operation, then of step */
	uint32_t appends_n;
	uint32_t *slots; /* append + 1, by hash of (key, value) */
	uint32_t slots_mask;
	/* The longest read of each key, indexed by symbol. */
	const struct micro **longest;
	uint32_t *longest_op;
	bool *committed; /* by operation: it was ok, or was seen to have been done */
	bool any_observed;
};

/* ERR_INVALID: a value was appended to a key twice. ERR_NOMEM. */
int lists_init(struct lists *l, struct checker *c, struct err *e);
void lists_done(struct lists *l);

/* Finds the append of a value to a key; NULL: there was none. */
struct list_append *lists_find(const struct lists *l, uint32_t key, uint32_t value);

/* Returns the elements of a read. */
static inline const uint32_t *lists_elements(const struct lists *l, const struct micro *m)
{
	return l->c->h->listed.p + m->first;
}

/* Checks each read by itself and determines the orders. Returns false if there is a violation,
 * which it has reported. */
bool lists_check(struct lists *l);

#endif
