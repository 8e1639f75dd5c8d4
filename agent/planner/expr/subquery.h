/* Subqueries as values and in comparisons.
 *
 * Where a query's column needs a name, the query gets it from WITH: MySQL's own may be anything. */
#ifndef DROVER_AGENT_PLANNER_EXPR_SUBQUERY_H
#define DROVER_AGENT_PLANNER_EXPR_SUBQUERY_H

#include "agent/planner/expr/expression.h"

struct typed subquery_write(struct emit *m, const struct ast *x);
/* x IN (SELECT …) and x = ANY (SELECT …), x < ALL (SELECT …) */
void subquery_in(struct emit *m, const struct ast *x, const struct ast *query, bool negated);
void subquery_any(struct emit *m, const struct ast *x);
/* (SELECT a, b …) = (1, 2) */
bool subquery_is_row(const struct ast *x);
void subquery_rows(struct emit *m, unsigned word, const struct ast *a, const struct ast *b);

#endif
