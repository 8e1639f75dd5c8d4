/* Resolves literals. */
#ifndef DROVER_AGENT_PLANNER_EXPR_CONSTANT_H
#define DROVER_AGENT_PLANNER_EXPR_CONSTANT_H

#include "agent/planner/expr/typed.h"

/* `x` is of a kind from AST_INTEGER to AST_MOMENT. */
struct typed constant_resolve(struct emit *m, const struct ast *x);
/* A number with a minus before it. */
struct typed constant_negative(struct emit *m, const struct ast *number);

/* SQLite reads a few literals as another double than the nearest one. A DOUBLE, a long DECIMAL and
 * one that is my_type.corrected get them through my_double('…') instead. The stored values of other
 * types must still equal the literals that earlier releases wrote. */
bool constant_is_exact_for(const struct emit *m, struct my_type type);
/* Like constant_is_exact_for(), for computed decimals. False once the statement has named a DECIMAL
 * column that is not my_type.corrected. */
bool constant_is_exact_in_expression(const struct emit *m);
/* Must the planner write the column's default, since SQLite could misread its own? */
bool constant_is_misread_default(const struct my_column *c);
/* Is it a bare literal of a short decimal that SQLite could misread? */
bool constant_is_misread_decimal(struct emit *m, struct typed t);
bool constant_may_be_misread(struct slice digits);

#endif
