/* Resolves literals. */
#ifndef DROVER_AGENT_PLANNER_EXPR_CONSTANT_H
#define DROVER_AGENT_PLANNER_EXPR_CONSTANT_H

#include "agent/planner/expr/typed.h"

/* `x` is of a kind from AST_INTEGER to AST_MOMENT. */
struct typed constant_resolve(struct emit *m, const struct ast *x);
/* A number with a minus before it. */
struct typed constant_negative(struct emit *m, const struct ast *number);

#endif
