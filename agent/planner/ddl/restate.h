/* Writes the origin of a schema change (common/proto/origin.h).
 *
 * It is the client's text, without what another server would read differently: executable
 * comments, temporary tables, an implied definer or collation, and the expressions in an event's
 * schedule. A new table is given as in a dump.
 */
#ifndef DROVER_AGENT_PLANNER_DDL_RESTATE_H
#define DROVER_AGENT_PLANNER_DDL_RESTATE_H

#include "agent/planner/emit.h"

/* For the planners of CREATE TABLE and ALTER DATABASE. */
void restate_table(struct emit *m, const struct catalog *c, const struct my_table *t);
void restate_database(struct emit *m, uint16_t collation);
/* Adds the origin to a complete plan. Ignores other statements than schema changes. */
void restate_statement(struct emit *m, const struct ast *x);

#endif
