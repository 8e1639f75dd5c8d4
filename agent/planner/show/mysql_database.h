/* The database `mysql`: the few of its tables that tools read, and a name for them to connect to.
 *
 * Its tables are read-only, and are written like those of information_schema (schema.h). It is not
 * listed, so dumps leave it out. A real database of this name hides it.
 */
#ifndef DROVER_AGENT_PLANNER_SHOW_MYSQL_DATABASE_H
#define DROVER_AGENT_PLANNER_SHOW_MYSQL_DATABASE_H

#include "agent/planner/emit.h"

#define MYSQL_PREFIX "mysql." /* of its tables' names in struct schema_source */

bool mysql_database_is(const struct emit *m, struct slice name);
/* Is the client MySQL's mysqldump? Its --all-databases silently dumps nothing unless mysql is
 * listed, so it sees the database, without tables. */
bool mysql_database_is_dumped(const struct emit *m);
/* In a query or SET, replaces mysql.user with information_schema.`mysql.user`, and so on. Rejects
 * a write that names such a table. */
void mysql_database_resolve(struct emit *m, struct ast *statement);

#endif
