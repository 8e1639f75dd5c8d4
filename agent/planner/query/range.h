/* Lets the key of a column whose collation ignores accents (spelling.h) find ranges: a > 'x',
 * BETWEEN, LIKE 'x%'.
 *
 * The comparisons stay as they are, by the collation, which no index has. A condition is added that
 * is true for all their rows and that the key serves:
 *
 *     a >= from AND a < to OR a IN (SELECT value FROM ` walk`(…))
 *
 * The range covers ASCII strings; the walk (agent/store/functions/walk.h) finds those that sort
 * elsewhere in the key, as "Émile" does after "zoe". SQLite lists all of these as soon as it needs
 * one, so the condition is left out where another key is likely to find fewer rows. */
#ifndef DROVER_AGENT_PLANNER_QUERY_RANGE_H
#define DROVER_AGENT_PLANNER_QUERY_RANGE_H

#include "agent/planner/query/spelling.h"

/* The condition after WHERE. `scope` is the one that is being resolved. */
const struct term *range_where(struct emit *m, struct scope *scope, const struct ast *condition);
/* x LIKE pattern; NULL: it is another case. */
const struct term *range_like(struct emit *m, const struct ast *x);

/* --- for first.c --- */

/* A column whose key can be walked through. */
struct range_key {
	const struct scope_table *table;
	const struct scope_column *column;
	struct spelling_place place;
	struct typed typed;
};

/* SQL for walk_options' bounds; NULL: there is none. */
struct range_bounds {
	const struct term *least, *most;
	bool like; /* a pattern gave some */
};

/* Is the expression such a column, of the innermost query's tables? */
bool range_key_of(struct emit *m, const struct ast *x, struct range_key *ret);
/* The bounds of the column's values in the rows for which the condition is true. */
struct range_bounds range_bounds_of(struct emit *m, const struct range_key *k,
				    const struct ast *condition);
/* Can a key find the condition's rows, other than by a range on the column `own`? If `own` is NULL,
 * ranges on all columns that need a walk are excluded. */
bool range_is_served(struct emit *m, const struct ast *condition, const struct range_key *own);
/* Returns the call ` walk`(…). `way` is "up" or "down" for the rows in the collation's order, or
 * "rest" for those that the ASCII range misses, in no order. `wanted`, which may be NULL, is the
 * number of accepted rows after which only ties follow. */
const struct term *range_walk(struct emit *m, const struct range_key *k, const char *way,
			      struct range_bounds b, const struct term *wanted);

#endif
