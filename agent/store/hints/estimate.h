/* Looks up figures in sqlite_stat1. Each thread remembers the last ones by their file and its
 * schema version, which rises with every change of the statistics.
 *
 * Threads: the connection's.
 */
#ifndef DROVER_AGENT_STORE_HINTS_ESTIMATE_H
#define DROVER_AGENT_STORE_HINTS_ESTIMATE_H

#include "agent/store/hints/mark.h"

#define DENSE_ROWS 32 /* rows per value from which seeking the next value beats scanning */

/* The rows of a table, or with `column` those for each value of a column that begins an index.
 * 0: there is no such figure, or it cannot be read. */
int64_t estimate_rows(const struct marked *m, const char *table, const char *column);

#endif
