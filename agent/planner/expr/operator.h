/* Arithmetic, bits and logic. */
#ifndef DROVER_AGENT_PLANNER_EXPR_OPERATOR_H
#define DROVER_AGENT_PLANNER_EXPR_OPERATOR_H

#include "agent/planner/expr/expression.h"

struct typed operator_write(struct emit *m, const struct ast *x);
/* a AND b AND c …, a OR b: `put` writes each of them. */
typedef void operator_put(struct emit *m, const struct ast *x);
void operator_logic(struct emit *m, const struct ast *x, operator_put *put);
/* How many digits a quotient has more than what is divided: div_precision_increment. */
unsigned operator_more_digits(const struct emit *m);

#endif
