/* Plans statements that touch no rows: USE, transaction control, KILL, and those that drover does
 * not support. */
#ifndef DROVER_AGENT_PLANNER_CONTROL_H
#define DROVER_AGENT_PLANNER_CONTROL_H

#include "agent/planner/emit.h"

void plan_use(struct emit *m, const struct ast *x);
void plan_begin(struct emit *m, const struct ast *x);
void plan_end(struct emit *m, const struct ast *x);
void plan_kill(struct emit *m, const struct ast *x);
void plan_other(struct emit *m, const struct ast *x);

#endif
