/* The privileges (common/proto/privileges.h) that a statement in SQLite's SQL needs.
 *
 * The rules are MariaDB's. A change needs the privilege of its verb, and SELECT if the statement
 * reads a column or another table. What triggers and foreign keys do on its behalf needs nothing;
 * instead, creating a trigger needs the privileges of its body. Definitions (sqlite_schema and the
 * pragmas that describe tables) can be read without SELECT.
 *
 * SQLite's authorizer alone cannot decide this. It reports the work of foreign keys as the
 * statement's own, does not tell a trigger from a common table expression, and reports no read for
 * the columns of USING and NATURAL or for INSERT … SELECT *. So the text's tokens decide, and the
 * authorizer only confirms that a name is a column. In doubt a statement needs more, never less.
 *
 * The result depends on the statement alone, so users can share a cached one.
 *
 * Threads: the connection's.
 */
#ifndef DROVER_AGENT_STORE_SQLITE_NEEDS_H
#define DROVER_AGENT_STORE_SQLITE_NEEDS_H

#include "agent/store/sqlite/statement.h"

/* Whether reading this table, as the authorizer names it, shows more than definitions. */
bool needs_select(const char *table);
/* ERR_AUTH: the statement needs one of the privileges `denied`. */
int needs_check(struct statement *st, uint32_t denied, struct err *e);
/* The same for a known set. */
int needs_refuse(uint32_t needed, uint32_t denied, struct err *e);
/* What an INSERT, UPDATE or DELETE needs on the table that it changes. `sql` begins at its verb. */
uint32_t needs_of_target(struct slice sql);

#endif
