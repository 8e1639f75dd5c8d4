/* Rules for a session that loads a dump of another server.
 *
 * Such a session is recognized by its settings: dump tools turn foreign_key_checks off, or set
 * NO_AUTO_VALUE_ON_ZERO. Without mysql_compat both are required (mysqldump sets both), so that the
 * check below spares programs for earlier releases, which may vary the case of a name.
 */
#ifndef DROVER_AGENT_PLANNER_DUMP_DUMP_LOAD_H
#define DROVER_AGENT_PLANNER_DUMP_DUMP_LOAD_H

#include "agent/planner/emit.h"

bool dump_load_is_likely(const struct emit *m);
/* The other server may have had two tables, views or databases whose names differ only in case.
 * Rejects a planned statement that would drop, replace or reuse the first for the second. */
void dump_load_check_names(struct emit *m, const struct ast *x);

#endif
