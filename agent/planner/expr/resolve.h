/* Resolves an expression: binds its names, finds the type of each node by MySQL's rules, and
 * returns it as a tree of terms (term.h).
 *
 * Resolving writes no SQL. An operator resolves each operand once, and chooses conversions and a
 * collation when it knows the types of all of them. After an error the results mean nothing, but
 * are safe to use.
 */
#ifndef DROVER_AGENT_PLANNER_EXPR_RESOLVE_H
#define DROVER_AGENT_PLANNER_EXPR_RESOLVE_H

#include "agent/planner/expr/convert.h"

typedef struct typed resolver(struct emit *m, const struct ast *x);

/* The result can stand next to any of SQLite's operators. */
struct typed resolve(struct emit *m, const struct ast *x);
/* The same, but a column stays in its stored form, which its index serves. */
struct typed resolve_raw(struct emit *m, const struct ast *x);
/* With the conversions of convert.h. */
struct typed resolve_value(struct emit *m, const struct ast *x); /* settled */
struct typed resolve_argument(struct emit *m, const struct ast *x);
struct typed resolve_number(struct emit *m, const struct ast *x);
struct typed resolve_as_number(struct emit *m, struct typed t);	 /* from resolve() */
struct typed resolve_shown(struct emit *m, const struct ast *x); /* as a string */
struct typed resolve_json(struct emit *m, const struct ast *x);
/* A condition, as after WHERE or NOT. With mysql_compat, all JSON but 0 holds, even false. */
struct typed resolve_truth(struct emit *m, const struct ast *x);
/* What IF or WHEN tests. There, a JSON value holds if it converts to a nonzero number. */
struct typed resolve_test(struct emit *m, const struct ast *x);
struct typed resolve_sorted(struct emit *m, const struct ast *x);

/* The nodes from `first` on, up to `end`, which may be NULL. */
struct operands resolve_each(struct emit *m, const struct ast *first, const struct ast *end,
			     resolver *how);
/* A table's column in its stored form. */
struct typed resolve_column(struct emit *m, const struct scope_table *table,
			    const struct scope_column *column);
/* May its term be used several times? It must be small, and have the same value each time. */
bool resolve_repeats(const struct ast *x);

/* For the statements that are written as text: these resolve an expression and write it. */
void emit_value(struct emit *m, const struct ast *x);
void emit_truth(struct emit *m, const struct ast *x);

#endif
