/* Finds out which of the indexes that a query could use (its keys) finds the fewest rows, by
 * counting in them.
 *
 * All keys are counted in rounds, each up to eight times as far as the one before, until the first
 * one runs out of rows. So the work is in proportion to what the query will do anyway. Counting
 * stops at RACE_ROWS_MAX rows, or at the point from which reading the rows in the wanted order and
 * stopping at the LIMIT is cheaper than sorting them. Tables without statistics are left to SQLite.
 * So are small ones, unless the mark asks otherwise and no other key has won.
 *
 * Threads: the connection's.
 */
#ifndef DROVER_AGENT_STORE_HINTS_RACE_H
#define DROVER_AGENT_STORE_HINTS_RACE_H

#include "agent/store/hints/mark.h"

#define RACE_ROWS_MAX 16384

struct race_winner {
	int64_t key; /* its bit; 0: there is none */
	double rows;
};

/* Decides the marks of keys, and sets `dropped` in those of HINTED_FEW and HINTED_MANY. */
void race_run(struct marked *m);

/* These tell the result for some keys of a SELECT, each of which must have a mark of its own. */
bool race_has_run(const struct marked *m, int64_t query, int64_t keys);
/* Of those that have won, the one with the lowest bit. */
struct race_winner race_first_winner(const struct marked *m, int64_t query, int64_t keys);

#endif
