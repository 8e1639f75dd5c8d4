/* Estimates a table's rows of sqlite_stat1 from samples, in a time that does not depend on its
 * size.
 *
 * SQLite's own ANALYZE reads every index, and with analysis_limit only the beginning of each, which
 * makes a key with a single value look selective. Here the rows are counted in strata of the
 * rowids. For each prefix of an index, the rows that share it with a sampled row are counted; the
 * harmonic mean of these counts estimates the rows for each distinct value.
 *
 * No table is given fewer than SAMPLE_ROWS_MIN rows, so that its keys stay in use while it grows.
 * No key is given fewer than eight values: those that queries look for, such as the state of
 * pending jobs, are often too rare for a sample, and SQLite would rather read the whole table.
 * Partial indexes get no figures, and SQLite guesses for them as it does without statistics.
 *
 * Threads: the connection's, which must be `internal`.
 */
#ifndef DROVER_AGENT_STORE_SQLITE_SAMPLE_H
#define DROVER_AGENT_STORE_SQLITE_SAMPLE_H

#include "agent/store/sqlite/connection.h"

#define SAMPLE_ROWS_MIN 1000
#define SAMPLE_MS 50 /* after that, the remaining indexes of a table get few samples */

/* Appends two strings for each row of sqlite_stat1 to *ret_rows, each with its NUL: `idx`, which is
 * empty for NULL, and `stat`. An empty table has none. `rowid`: its quoted name; NULL: WITHOUT
 * ROWID. */
int sample_table(struct connection *c, const char *table, const char *rowid, struct buf *ret_rows,
		 struct err *e);

#endif
