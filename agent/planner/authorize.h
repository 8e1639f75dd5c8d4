/* The privileges (common/proto/privileges.h) that MySQL's statements need.
 *
 * The planner writes statements that do more than the client's: ALTER TABLE copies rows and drops a
 * table, and a view becomes a query on its tables. So the client's own statement is checked here,
 * and the store is told not to check the translation. Everything that the planner does not cover is
 * left to the store (agent/store/schema/table_needs.h).
 *
 * What the statement names is checked before it is planned, so that errors reveal nothing about
 * other tables. What its views and stored functions use is checked afterwards, when their
 * definitions are loaded. Both go into plan.permissions, which is the same for all users.
 *
 * The statements of a routine that the session runs are checked one by one
 * (agent/mysql/session/access.h). A trigger is checked when it fires. Unlike in MySQL, that covers
 * its whole body at once, and its creator needs the same privileges.
 *
 * Threads: the MySQL server's.
 */
#ifndef DROVER_AGENT_PLANNER_AUTHORIZE_H
#define DROVER_AGENT_PLANNER_AUTHORIZE_H

#include "agent/planner/emit.h"

struct trigger;

/* Both fail the statement if a privilege is missing. Call the first before planning, when temporary
 * tables have been resolved. It sets plan.authorized and plan.checked. */
void authorize_statement(struct emit *m, const struct ast *x);
void authorize_planned(struct emit *m);
/* Call it whenever a name turns out to be a stored routine. If the routine has a definer, this
 * replaces CURRENT_USER() in `create`. */
void authorize_function(struct emit *m, const struct definition *d, const struct ast *create);
/* Does the same for a trigger on `table`, and writes an expression that checks its privileges
 * (agent/store/sqlite/require.h). false: it needs none. */
bool authorize_trigger(struct emit *m, struct slice table, const struct trigger *trigger);
/* For a plan in SQLite's dialect: sqlite_schema and EXPLAIN need SHOW VIEW on all views of its
 * database. Returns 1, PLAN_WAITS or ERR_REFUSED. */
int authorize_fallback(struct plan *d, const struct plan_context *c, struct err *e);
/* The value of CURRENT_USER() in an object. NULL: as outside of it. */
const char *authorize_definer(const struct emit *m, const struct attributes *a);

#endif
