/* The ways in which an index can find a block's rows, and a race among them.
 *
 * Which side of a subquery has fewer rows depends on values that a cached plan does not know. So a
 * rule enters the searches of both sides into one race, which the store runs before the query
 * (agent/store/hints/race.h), and makes its SQL depend on the winners. That SQL must give the same
 * rows whoever wins, and also if there is no race.
 */
#ifndef DROVER_AGENT_PLANNER_OPTIMIZER_SEARCHES_H
#define DROVER_AGENT_PLANNER_OPTIMIZER_SEARCHES_H

#include "agent/planner/optimizer/block.h"

struct key_search {
	struct block *block; /* that has the table: the one searched, or a view in its FROM */
	struct base on;
	/* A condition on that table alone, which follows from the block's. It claims to be rare. */
	const struct term *term;
	bool overlooked; /* SQLite would not search by it as it is written */
};

struct key_searches {
	struct key_search of[HINT_KEYS_MAX];
	unsigned n;
	bool unique; /* one finds at most a row for each of its values */
};

/* The condition, with the claim that few rows meet it. */
const struct term *searches_rarely(struct emit *m, const struct term *condition);
/* Never NULL. */
const struct key_searches *searches_of(struct block *b);
/* Sets the number and the rows of the block's race. searches_enter() does so too. */
void searches_begin(struct block *b);
/* Enters the searches into the race of `b`, and returns a bit for each; the lowest is that of the
 * first. 0: there are none, or they cannot take part. */
uint32_t searches_enter(struct block *b, const struct key_searches *s);
/* The same for the block's own, once. */
uint32_t searches_enter_own(struct block *b);
/* Adds the overlooked ones among the entered searches to their blocks, each if it wins. */
void searches_add_overlooked(struct block *b, const struct key_searches *s, uint32_t keys);
/* Cancels the block's race, since the block around it knows a better way to its rows. */
void searches_withdraw(struct block *b);
/* The i-th search's term if it wins, and else true. `keys` is from searches_enter(). */
const struct term *searches_if_won(const struct block *b, const struct key_searches *s,
				   uint32_t keys, unsigned i);
/* Withdraws the races of the views that the block merges, and takes over their searches. Returns
 * whether any search could be `overlooked`. */
bool searches_take_over(struct block *b);

#endif
