/* The values of SQLite tables in a dump (common/dump_value.h).
 *
 * SHOW CREATE TABLE reports the storage classes that each column has in the table's first rows, one
 * digit for a column (dump_definition.h). When that definition is loaded, the session keeps the
 * digits in DUMP_ROWS_VARIABLE, and its INSERT statements into the table restore the values by
 * them.
 *
 * Invariant: mysqldump's query returns only values that the digits restore, and otherwise fails.
 * Both read the same rows, provided that the dump is consistent. Tables of release 0.1.0 are not
 * checked, since their clients never saw storage classes.
 */
#ifndef DROVER_AGENT_PLANNER_DUMP_DUMP_ROWS_H
#define DROVER_AGENT_PLANNER_DUMP_DUMP_ROWS_H

#include "agent/planner/expr/typed.h"

#define DUMP_ROWS_VARIABLE "drover_dump_classes" /* the digits, a blank and the table's name */

/* An expression for the table's storage class digits; '' if it has no rows or needs no digits. */
const struct term *dump_rows_classes(struct emit *m, const struct catalog_table *t);

/* Is `select` the query with which mysqldump and its like read a table? */
bool dump_rows_is_query(const struct emit *m, const struct ast *select);
/* Returns an item of that query with its check. */
struct typed dump_rows_checked(struct emit *m, struct typed item);

/* mariadb-dump writes the values of generated columns, which MySQL rejects. So with mysql_compat,
 * its query for a table's columns gets only the others, and as INVISIBLE, which makes it list them
 * in its INSERT statements. Is this that query, for such a table? */
bool dump_rows_omits_generated(const struct emit *m, const struct my_table *t);

/* The digits for an INSERT into the table; empty if the session is not loading a dump of it. */
struct slice dump_rows_loading(struct emit *m, const struct my_table *t);
/* Writes the restored value of a literal. false: it is none, or the column needs no restoring. */
bool dump_rows_put(struct emit *m, const struct ast *x, const struct my_column *c, uint8_t digit);

#endif
