/* Counts the rows and bytes of a table or index from its pages (https://sqlite.org/dbstat.html).
 *
 * The SQL function drover_size(name, ms) returns '[rows,bytes,exact]'. If counting takes longer
 * than `ms`, the rest is extrapolated and `exact` is 0.
 *
 * Each call searches sqlite_schema. drover_sizes(ms) does so once, and returns a blob with the
 * name and that string of each table and index that it can finish in `ms`, each followed by a NUL.
 *
 * Threads: as the connection's.
 */
#ifndef DROVER_AGENT_STORE_FUNCTIONS_SIZES_H
#define DROVER_AGENT_STORE_FUNCTIONS_SIZES_H

#include "common/err.h"

#include <sqlite3.h>

int sizes_register(sqlite3 *db, struct err *e);

#endif
