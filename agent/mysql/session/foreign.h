/* Adds names to constraint errors: the table to 4025 (CHECK), and the constraint to 1451 and 1452
 * (foreign keys). SQLite does not report which foreign key failed, so it is named only if the
 * statement could have violated no other.
 *
 * Threads: the session's loop.
 */
#ifndef DROVER_AGENT_MYSQL_SESSION_FOREIGN_H
#define DROVER_AGENT_MYSQL_SESSION_FOREIGN_H

#include "common/mysql/schema/catalog.h"
#include "agent/planner/error.h"

/* `c`: the tables; NULL: they are not known now. */
void foreign_name(const struct catalog *c, const struct plan *d, struct err *e);

#endif
