/* Resolves literals. */
#ifndef DROVER_AGENT_PLANNER_EXPR_CONSTANT_H
#define DROVER_AGENT_PLANNER_EXPR_CONSTANT_H

#include "agent/planner/expr/typed.h"

/* `x` is of a kind from AST_INTEGER to AST_MOMENT. */
struct typed constant_resolve(struct emit *m, const struct ast *x);
/* A number with a minus before it. */
struct typed constant_negative(struct emit *m, const struct ast *number);

/* SQLite reads a few literals as another double than the nearest one. A DOUBLE and a long DECIMAL
 * get them through my_double('…') instead. Other types do not show the difference, and their stored
 * values must still equal the literals that earlier releases wrote. */
bool constant_is_exact_for(const struct emit *m, struct my_type type);
bool constant_may_be_misread(struct slice digits);

#endif
