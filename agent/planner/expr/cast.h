/* CAST(x AS type), CONVERT(x, type). */
#ifndef DROVER_AGENT_PLANNER_EXPR_CAST_H
#define DROVER_AGENT_PLANNER_EXPR_CAST_H

#include "agent/planner/expr/resolve.h"

struct typed cast_to(struct emit *m, struct typed t, const struct ast *type);

#endif
