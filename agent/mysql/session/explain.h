/* EXPLAIN: SQLite's plan in the columns of MySQL's.
 *
 * A row of SQLite's is a step: "SEARCH t USING INDEX i (a=?)". A step that reads a table has its
 * table, key and type; Extra always has SQLite's own words. `rows` is not known.
 */
#ifndef DROVER_AGENT_MYSQL_SESSION_EXPLAIN_H
#define DROVER_AGENT_MYSQL_SESSION_EXPLAIN_H

#include "common/proto/sql.h"

/* *r has the rows of EXPLAIN QUERY PLAN, and becomes the new ones, which are in `to`. The caller
 * checks `to`. */
void explain_rows(struct sql_result *r, struct buf *to);

#endif
