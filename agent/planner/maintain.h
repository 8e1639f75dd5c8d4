/* Plans ANALYZE, CHECK, CHECKSUM, OPTIMIZE and REPAIR TABLE.
 *
 * CHECK TABLE becomes a query that calls agent/store/sqlite/integrity.h once for each table. So it
 * checks the copy of the node that serves the read. What cannot be checked gets a note, never "OK".
 *
 * REPAIR TABLE does nothing and says so, as for InnoDB: agent/repair/ replaces damaged copies.
 */
#ifndef DROVER_AGENT_PLANNER_MAINTAIN_H
#define DROVER_AGENT_PLANNER_MAINTAIN_H

#include "agent/planner/emit.h"

void plan_maintain(struct emit *m, const struct ast *x);

#endif
