/* CAST(x AS type), CONVERT(x, type). */
#ifndef DROVER_AGENT_PLANNER_EXPR_CAST_H
#define DROVER_AGENT_PLANNER_EXPR_CAST_H

#include "agent/planner/expr/expression.h"

struct typed cast_write(struct emit *m, const struct ast *x);
/* The same for a value that has been written from `at` on. */
struct typed cast_written(struct emit *m, size_t at, struct typed given, const struct ast *type);

#endif
