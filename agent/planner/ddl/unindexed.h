/* Spatial and multi-valued keys, which stay in the definition but do not speed up their searches.
 *
 * A spatial key has no index. The array of a multi-valued key becomes a hidden column
 * (rules/hidden.h) that is always NULL, and whose expression checks the array's members. So the
 * table holds only rows that MySQL would accept, and the columns before the array are indexed.
 */
#ifndef DROVER_AGENT_PLANNER_DDL_UNINDEXED_H
#define DROVER_AGENT_PLANNER_DDL_UNINDEXED_H

#include "agent/planner/emit.h"

/* Warns of each new key of these kinds, or rejects it. `was` is NULL for a new table. Call it
 * before hidden_update(). */
void unindexed_check(struct emit *m, const struct my_table *t, const struct my_table *was);
/* Is it CAST(x AS type ARRAY)? */
bool unindexed_is_array(const struct ast *x);
/* Writes the value of the hidden column whose expression is such a cast. */
void unindexed_put_array(struct emit *m, const struct ast *cast, const struct my_table *t,
			 const struct my_column *hidden);

#endif
