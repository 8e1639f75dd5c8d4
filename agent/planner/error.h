/* Turns an error into the one that a MySQL client gets: a number, a SQLSTATE and MySQL's message.
 * Only the error's code and detail decide (common/reason.h), never its text.
 *
 * Clients and their libraries repeat a statement automatically after 1205, 1213 and 1020, and after
 * errors that report a lost connection or a read-only server. A write that may have been executed
 * is therefore 1105, "unknown error", which none of them repeats; its text begins with "Outcome
 * unknown".
 *
 * Threads: pure.
 */
#ifndef DROVER_AGENT_PLANNER_ERROR_H
#define DROVER_AGENT_PLANNER_ERROR_H

#include "agent/planner/plan.h"
#include "common/mysql/schema/catalog.h"

/* Gives *e its number, SQLSTATE and message. `d` has failed in `database`, whose catalog is `c`, or
 * NULL if it is not at hand. `compat`: mysql_compat is set. */
void mysql_error_of(struct err *e, const struct plan *d, const char *database,
		    const struct catalog *c, bool compat);

/* A user's definition can imitate an error: by RAISE() in a trigger of SQLite's dialect, and by a
 * check with the name of one of drover's. This corrects such an ERR_SQL. */
void mysql_error_attribute(struct err *e, const struct catalog *c);

/* For a syntax error (1064) in the statement at the beginning of `sql`: uses MySQL's message, with
 * the position, if the statement is invalid in MySQL too. Otherwise, and for a text of more than
 * ERROR_PLACE_BYTES_MAX, the error is unchanged. `modes`: of parse.h. */
#define ERROR_PLACE_BYTES_MAX (1u << 20)
void mysql_error_place(struct slice sql, unsigned modes, struct err *e);

#endif
