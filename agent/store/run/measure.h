/* Figures about queries and their tables, for EXPLAIN and the statement statistics.
 *
 * Debian builds SQLite without SQLITE_ENABLE_STMT_SCANSTATUS, so there are no counts or times for
 * the single steps of a plan, only for a whole statement.
 *
 * Threads: the connection's.
 */
#ifndef DROVER_AGENT_STORE_RUN_MEASURE_H
#define DROVER_AGENT_STORE_RUN_MEASURE_H

#include "agent/store/run/run.h"

/* The rows that the statement and its triggers have stepped through since the last call: in tables,
 * indexes, sorters and temporary tables. It is a lower bound on the rows that were read, because
 * SQLite does not count a lookup by a unique key, nor the rows of COUNT(*) without a condition. */
uint64_t measure_examined(const struct statement *st);

/* TRAIT_MEASURES: runs the query to its end and discards its rows. The result has one row, with
 * their number and the nanoseconds until the first row and until the end. */
int measure_query(struct run *run, struct statement *st, struct err *e);

/* TRAIT_ESTIMATES: each row of the query has the SQLite schema and the name of a table. The result
 * has the columns `table` (the number of that row, from 0), `index`, `parts` and `rows`. The last
 * is the average number of rows for each value of the index's first `parts` columns, or with
 * `parts` 0 the number in the table. A small table is counted; all other figures are from
 * sqlite_stat1, and are missing if that lacks them. */
int measure_tables(struct run *run, struct statement *st, struct err *e);

#endif
