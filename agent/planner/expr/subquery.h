/* Subqueries as values and in comparisons.
 *
 * Where a query's column needs a name, the query gets it from WITH: MySQL's own may be anything. */
#ifndef DROVER_AGENT_PLANNER_EXPR_SUBQUERY_H
#define DROVER_AGENT_PLANNER_EXPR_SUBQUERY_H

#include "agent/planner/expr/resolve.h"

struct typed subquery_resolve(struct emit *m, const struct ast *x);
struct typed subquery_exists(struct emit *m, const struct ast *query);
/* What is known of a query's column outside of it, without a term. */
struct typed subquery_column(const struct plan_column *c);
/* x IN (SELECT …) and x = ANY (SELECT …), x < ALL (SELECT …) */
struct typed subquery_in(struct emit *m, const struct ast *x, const struct ast *query,
			 bool negated);
struct typed subquery_any(struct emit *m, const struct ast *x);

#endif
