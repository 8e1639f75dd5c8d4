/* EXPLAIN: SQLite's plan in MySQL's column layout.
 *
 * Each row from SQLite is a step: "SEARCH t USING INDEX i (a=?)". A step that reads a table has its
 * table, key and type; Extra always has SQLite's original text. `rows` is not known.
 */
#ifndef DROVER_AGENT_MYSQL_SESSION_EXPLAIN_H
#define DROVER_AGENT_MYSQL_SESSION_EXPLAIN_H

#include "common/proto/sql.h"

/* Converts the EXPLAIN QUERY PLAN rows in *r to MySQL's, which are stored in `to`. The caller
 * checks `to` for errors. `compat` adds the columns that MariaDB lacks. */
void explain_rows(struct sql_result *r, bool compat, struct buf *to);

#endif
