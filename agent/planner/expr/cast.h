/* CAST(x AS type), CONVERT(x, type). */
#ifndef DROVER_AGENT_PLANNER_EXPR_CAST_H
#define DROVER_AGENT_PLANNER_EXPR_CAST_H

#include "agent/planner/expr/resolve.h"

struct typed cast_to(struct emit *m, struct typed t, const struct ast *type);
/* A CAST with AST_F_LOCAL: the value as a routine's variable, parameter or result of that type has
 * it. One that does not fit is an error, or with AST_F_IGNORE is cut. */
struct typed cast_to_variable(struct emit *m, const struct ast *x);
/* The value, or NULL if the cast to `type` would cut it. */
struct typed cast_if_fits(struct emit *m, struct typed t, const struct ast *type);

#endif
