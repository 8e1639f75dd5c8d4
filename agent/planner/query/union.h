/* UNION, EXCEPT and INTERSECT. */
#ifndef DROVER_AGENT_PLANNER_QUERY_UNION_H
#define DROVER_AGENT_PLANNER_QUERY_UNION_H

#include "agent/planner/query/queries.h"

const struct term *union_resolve(struct emit *m, const struct ast *x, const struct wish *w,
				 struct plan_columns *ret_columns);
/* Is it a number that has to be converted to be a DOUBLE, as the UNION's column is? */
bool union_widens(struct my_type part, struct my_type all);
/* Can one value of this type have several forms in SQLite? */
bool union_has_forms(struct my_type t);
/* Applies the ORDER BY and LIMIT of `x` to a query. */
const struct term *union_sort(struct emit *m, const struct ast *x, const struct wish *w,
			      const struct term *query, const struct plan_columns *all);

#endif
