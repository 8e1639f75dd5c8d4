/* Spatial and multi-valued keys, which SQLite has no index for.
 *
 * A spatial key has no index. The array of a multi-valued key becomes a hidden column
 * (rules/hidden.h) that is always NULL, and whose expression checks the array's members. So the
 * table holds only rows that MySQL would accept, and the columns before the array are indexed.
 * The members are indexed in memory when a query searches them (query/hint.h).
 */
#ifndef DROVER_AGENT_PLANNER_DDL_UNINDEXED_H
#define DROVER_AGENT_PLANNER_DDL_UNINDEXED_H

#include "agent/planner/emit.h"

/* A column, or the part of it at a constant JSON path. */
struct json_place {
	const struct ast *column; /* NULL: the expression is neither */
	struct slice path;
};

/* Recognizes column, column->'path' and JSON_EXTRACT(column, 'path'). If `path` is not NULL, x must
 * be a column. The result's path can be the argument of a hint. */
struct json_place unindexed_place(const struct ast *x, const struct ast *path);
/* The array that a hidden column stands for, if it is at such a place. */
struct json_place unindexed_array_of(struct emit *m, const struct my_column *hidden);
/* Warns of each new key of these kinds that speeds up no query, or rejects it. `was` is NULL for a
 * new table. Call it before hidden_update(). */
void unindexed_check(struct emit *m, const struct my_table *t, const struct my_table *was);
/* Is it CAST(x AS type ARRAY)? */
bool unindexed_is_array(const struct ast *x);
/* Writes the value of the hidden column whose expression is such a cast. */
void unindexed_put_array(struct emit *m, const struct ast *cast, const struct my_table *t,
			 const struct my_column *hidden);

#endif
