/* SET: the statement becomes a SELECT of the new values, whose names are in d->names. */
#ifndef DROVER_AGENT_PLANNER_SET_H
#define DROVER_AGENT_PLANNER_SET_H

#include "agent/planner/emit.h"

void plan_set(struct emit *m, const struct ast *x);
/* Changes `v` as SET STATEMENT … FOR says. */
int set_for_statement(const struct ast *x, struct variables *v, struct err *e);
void plan_do(struct emit *m, const struct ast *x);
/* PREPARE and EXECUTE, or first the query for their expressions. */
void plan_dynamic(struct emit *m, const struct ast *x);

#endif
