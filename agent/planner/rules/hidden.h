/* Keys on expressions. As in MySQL, each expression becomes a hidden generated column, so no index
 * depends on a function that every node would have to compute alike. */
#ifndef DROVER_AGENT_PLANNER_RULES_HIDDEN_H
#define DROVER_AGENT_PLANNER_RULES_HIDDEN_H

#include "agent/planner/emit.h"
#include "agent/planner/expr/scope.h"

/* Adds the columns that the table's keys need, and removes those that none needs. *from has an
 * entry for each column and is kept in step, unless `from` is NULL. */
void hidden_update(struct emit *m, struct my_table *t, uint32_t **from);
/* Whether the generated column's expression is x, whose names the current scope resolves. */
bool hidden_is_generated_by(struct emit *m, const struct scope_table *t, const struct my_column *c,
			    const struct ast *x);
/* Returns the hidden column that has this expression's value, or the expression itself. */
const struct ast *hidden_for(struct emit *m, const struct ast *x);

#endif
