/* Error 4025 names the table, and errors 1451 and 1452 the constraint, as far as it is known:
 * SQLite does not report which one failed, so it is named only if the statement could have violated
 * no other.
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
