/* SQL functions that depend on a collation. Threads: as the connection's. */
#ifndef DROVER_AGENT_STORE_FUNCTIONS_COLLATION_H
#define DROVER_AGENT_STORE_FUNCTIONS_COLLATION_H

#include "agent/store/functions/functions.h"
#include "common/err.h"

#include <sqlite3.h>

extern const struct function_row collated_functions[];

/* my_spelling and my_spellings return strings as a table's column spells them, for collations that
 * ignore accents. functions_end_spelling finalizes their prepared statements, and is required
 * before the connection can be closed. The functions must not run after it. */
int functions_register_spelling(sqlite3 *db, struct err *e);
void functions_end_spelling(sqlite3 *db);
/* The table ` walk`(table, column, order, way, least, most[, wanted]) lists a table's rows in the
 * collation order of a column (walk.h), as `id` and `value`. `least` and `most` are the lowest and
 * highest string prefix. `way` is 'up' (ascending), 'down' (descending) or 'rest' (unordered, for
 * the rows that the index range from my_span_from to my_span_to misses). The column `taken` also
 * returns the id, and reading it counts the row as accepted. After `wanted` accepted rows, only
 * rows that tie with the last one follow. If too many rows are rejected before that, the walk falls
 * back to returning the ids of all rows, without values. my_span_from(order, least) and
 * my_span_to(order, most) wrap walk_span. my_like_start(pattern[, escape]) is the prefix of all
 * matching strings. */
int functions_register_walk(sqlite3 *db, struct err *e);

#endif
