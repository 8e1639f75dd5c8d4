/* InnoDB keeps rows in the order of their primary key, and applications come to rely on it. SQLite
 * does so only for a key of one signed integer, and keeps others in the order of their insertion.
 *
 * With mysql_defaults, a statement on one table gets the key as its ORDER BY where that order shows
 * and InnoDB would surely use it. With a condition it may use another index, and sorting all
 * matches would make a batch of DELETE … LIMIT slow. With mysql_compat, a query is also ordered if
 * no key can serve its condition and it has no LIMIT, so that it reads all rows anyway.
 */
#ifndef DROVER_AGENT_PLANNER_QUERY_CLUSTERED_H
#define DROVER_AGENT_PLANNER_QUERY_CLUSTERED_H

#include "agent/planner/expr/scope.h"

/* These return an ORDER node, or NULL. */
const struct ast *clustered_select(struct emit *m, const struct ast *select,
				   const struct scope *scope);
struct ast *clustered_change(struct emit *m, const struct ast *change, const struct my_table *t);

#endif
