/* Writes expressions. Literals, names and CASE are handled here; the other modules of this
 * directory have the rest.
 *
 * What operand_write writes can stand next to any operator of SQLite's. The others put a conversion
 * around what was written from `at` on, if the value needs one: each node of the tree does so a few
 * times at most, over its own text only, so that long statements stay quick.
 */
#ifndef DROVER_AGENT_PLANNER_EXPR_EXPRESSION_H
#define DROVER_AGENT_PLANNER_EXPR_EXPRESSION_H

#include "agent/planner/expr/typed.h"

struct typed operand_write(struct emit *m, const struct ast *x);
/* -1.5: a number with a minus before it */
struct typed operand_negative(struct emit *m, const struct ast *number);

/* The same, but a TIMESTAMP column stays in UTC: for comparisons. */
struct typed operand_raw(struct emit *m, const struct ast *x);

/* Writes an expression. */
struct typed emit_value(struct emit *m, const struct ast *x);
/* The same for ORDER BY: what has MySQL's order. */
struct typed emit_sorted(struct emit *m, const struct ast *x);
/* A table's column, as a star stands for it. */
struct typed emit_column(struct emit *m, const struct scope_table *table,
			 const struct scope_column *column);
/* The same as a condition, which SQLite sees as MySQL does: 'a' is false, '1a' true. */
void emit_truth(struct emit *m, const struct ast *x);
/* As the text that MySQL would show: for arguments that become text. */
struct typed emit_shown(struct emit *m, const struct ast *x);

#endif
