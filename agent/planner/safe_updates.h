/* The variables sql_safe_updates and sql_select_limit, which `mysql --safe-updates` sets.
 *
 * MySQL asks its optimizer whether a WHERE uses a key. drover decides by the text: the condition
 * must restrict the first column of a key. A table whose keys the planner does not know needs only
 * a WHERE.
 */
#ifndef DROVER_AGENT_PLANNER_SAFE_UPDATES_H
#define DROVER_AGENT_PLANNER_SAFE_UPDATES_H

#include "agent/planner/emit.h"

/* Fails an unsafe UPDATE or DELETE with error 1175, and adds the LIMIT to a client's query. */
void safe_updates_apply(struct emit *m, struct ast *x);

#endif
