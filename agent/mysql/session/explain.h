/* Turns SQLite's query plan into the result of MySQL's EXPLAIN.
 *
 * Each row from SQLite is a step, such as "SEARCH t USING INDEX i (a=?)". SQLite has no other
 * interface to its plan, so this text is parsed, and completed with what the planner has noted
 * (agent/planner/explanation.h) and the store has measured (agent/store/run/measure.h).
 *
 * The result describes the plan that is executed, not the one that MySQL would choose: a subquery
 * that became a join is shown as a join. A value that is not known is NULL or left out, never
 * guessed. Tables that drover has added to the query have names in angle brackets.
 *
 * Threads: pure.
 */
#ifndef DROVER_AGENT_MYSQL_SESSION_EXPLAIN_H
#define DROVER_AGENT_MYSQL_SESSION_EXPLAIN_H

#include "agent/planner/explanation.h"

/* Converts the results of an EXPLAIN's statements into *ret_result, which points into `to`. The
 * caller checks `to` for errors. `compat` adds the columns that MariaDB lacks. */
void explain_result(const struct explanation *x, const struct sql_answer *a, bool compat,
		    struct buf *to, struct sql_result *ret_result);

/* The same for EXPLAIN_RELEASED, with SQLite's rows in *r. A step that reads a table has its table,
 * key and type; Extra always has SQLite's text. */
void explain_rows(struct sql_result *r, bool compat, struct buf *to);

#endif
