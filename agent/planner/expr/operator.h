/* Arithmetic, bits and logic. */
#ifndef DROVER_AGENT_PLANNER_EXPR_OPERATOR_H
#define DROVER_AGENT_PLANNER_EXPR_OPERATOR_H

#include "agent/planner/expr/resolve.h"

struct typed operator_resolve(struct emit *m, const struct ast *x);
/* a AND b AND c …, a OR b */
struct typed operator_logic(struct emit *m, const struct ast *x, resolver *how);
struct typed operator_bit_count(struct emit *m, const struct ast *call);
/* The argument of a bit aggregate. */
struct typed operator_bits(struct emit *m, const struct ast *x);
/* How many more digits a quotient has than its dividend: div_precision_increment. */
unsigned operator_more_digits(const struct emit *m);

/* The least number of digits that a quotient has after the point, whether it shows them or not. */
uint8_t operator_quotient_scale(struct typed t);
/* The operand of ABS, ROUND, FLOOR or a minus sign. With mysql_compat, a date, time, ENUM or FLOAT
 * becomes a double.
 */
struct typed operator_unary_number(struct emit *m, struct typed t);

#endif
