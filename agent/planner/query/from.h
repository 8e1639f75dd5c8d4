/* FROM: the tables, how they are joined, and which of their columns can be seen. */
#ifndef DROVER_AGENT_PLANNER_QUERY_FROM_H
#define DROVER_AGENT_PLANNER_QUERY_FROM_H

#include "agent/planner/expr/scope.h"

/* Returns " FROM …" and puts the tables into *ret_scope, whose `outer` is set. */
const struct term *from_resolve(struct emit *m, const struct ast *from, struct scope *ret_scope);

/* JSON_TABLE and LATERAL. `before` has the tables that precede this one, and *ret_term lacks the
 * alias. NULL: an error. */
struct scope_table *lateral_json(struct emit *m, const struct ast *x, const struct scope *before,
				 const struct term **ret_term);
struct scope_table *lateral_query(struct emit *m, const struct ast *x, const struct scope *before,
				  const struct term **ret_term);

#endif
