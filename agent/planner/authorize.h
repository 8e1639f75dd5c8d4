/* The privileges (common/proto/privileges.h) that MySQL's statements need, by MariaDB's rules.
 *
 * The planner writes statements that do more than the client's: ALTER TABLE copies rows and drops a
 * table, an upsert looks for the duplicate. So the client's own statement is checked here, before
 * it is planned, and the store is told not to check the translation (dialect.authorized). Plain
 * queries, and everything that the planner does not cover, are left to the store's check
 * (agent/store/sqlite/needs.h).
 *
 * Unlike in MariaDB, routines run with their caller's privileges, and the privileges for a
 * trigger's body are needed when the trigger is created.
 *
 * dialect.needs records what was required, so that a cached plan can be checked for another user.
 *
 * Threads: the MySQL server's.
 */
#ifndef DROVER_AGENT_PLANNER_AUTHORIZE_H
#define DROVER_AGENT_PLANNER_AUTHORIZE_H

#include "agent/planner/emit.h"

/* Fails the statement if the user lacks a privilege. Temporary tables must have been resolved.
 * Returns whether this check replaces the store's. */
bool authorize_statement(struct emit *m, const struct ast *x);
/* Requires the same privileges in the database where the plan will run, so that nothing depends on
 * how the planner has resolved names without a database. */
void authorize_planned(struct emit *m, const struct ast *x);
/* As authorize_statement, for a call of the stored function that `create` defines in `database`. */
void authorize_function(struct emit *m, const char *database, const struct ast *create);

#endif
