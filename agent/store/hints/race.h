/* Finds out which of the indexes that a query could use (its keys) finds the fewest rows, by
 * counting in them.
 *
 * All keys are counted in rounds, each up to eight times as far as the one before, until the first
 * one runs out of rows. So the work is in proportion to what the query will do anyway. Counting
 * stops at RACE_ROWS_MAX rows, or at the point from which reading the rows in the wanted order and
 * stopping at the LIMIT is cheaper than sorting them. Tables without statistics, or with few rows,
 * are left to SQLite.
 *
 * Threads: the connection's.
 */
#ifndef DROVER_AGENT_STORE_HINTS_RACE_H
#define DROVER_AGENT_STORE_HINTS_RACE_H

#include "agent/store/hints/mark.h"

#define RACE_ROWS_MAX 16384

/* Sets `likelihood` in the marks of keys, and `dropped` in those of HINTED_FEW and HINTED_MANY. */
void race_run(struct marked *m);

#endif
