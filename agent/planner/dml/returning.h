/* The RETURNING clause, planned as the items of a SELECT on the changed table. */
#ifndef DROVER_AGENT_PLANNER_DML_RETURNING_H
#define DROVER_AGENT_PLANNER_DML_RETURNING_H

#include "agent/planner/emit.h"

/* RETURNING, if the statement has it. `table`: the TABLE node that changes. */
void returning_put(struct emit *m, const struct ast *statement, const struct ast *table);

#endif
