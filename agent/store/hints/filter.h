/* Estimates what share of a table's rows meets the conditions that no index serves, so that SQLite
 * can choose the order of a join. By itself it guesses a quarter for any equality, and nearly all
 * rows for any other condition.
 *
 * The work of the join is taken to be the rows of its largest table, times the smallest share that
 * is known so far, from its keys (race.h) or from a smaller table. Samples stay far below both that
 * work and the table's size, and end at FILTER_ROWS_MAX rows. So a small join is not sampled at
 * all. They are taken at fixed places among the rowids, so that the same data gives the same plan.
 * A table whose rowids are mostly unused gets no estimate, nor does one without statistics.
 *
 * Threads: the connection's.
 */
#ifndef DROVER_AGENT_STORE_HINTS_FILTER_H
#define DROVER_AGENT_STORE_HINTS_FILTER_H

#include "agent/store/hints/mark.h"

#define FILTER_ROWS_MAX 4096

/* Sets `likelihood` and `tiny` in the marks of HINTED_FILTER. Call it after race_run(). */
void filter_run(struct marked *m);

#endif
