/* CREATE, ALTER and DROP DATABASE. */
#ifndef DROVER_AGENT_PLANNER_DDL_DATABASE_H
#define DROVER_AGENT_PLANNER_DDL_DATABASE_H

#include "agent/planner/emit.h"

void plan_create_database(struct emit *m, const struct ast *x);
void plan_drop_database(struct emit *m, const struct ast *x);
void plan_alter_database(struct emit *m, const struct ast *x);

/* Does this node know the database, and may the user see it? */
bool database_is_known(const struct emit *m, struct slice name);
/* For SHOW CREATE DATABASE: appends the namespace's options, in a form that CREATE DATABASE reads.
 */
void database_put_options(const struct emit *m, const char *database, struct buf *text);
/* If the system variable describes the session's database, replaces *value with that database's
 * collation or character set. The statement may have to wait for its definitions. */
void database_variable(struct emit *m, struct slice name, struct value *value);

#endif
