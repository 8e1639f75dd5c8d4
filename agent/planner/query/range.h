/* Lets the key of a column whose collation ignores accents (spelling.h) find ranges: a > 'x',
 * BETWEEN, LIKE 'x%'.
 *
 * The comparisons stay as they are, by the collation, which no index has. Beside them stands a
 * condition that is true for all their rows and that the key serves:
 *
 *     a >= from AND a < to OR a IN (SELECT value FROM ` walk`(…))
 *
 * The span has the texts of ASCII; the walk (agent/store/sqlite/walk.h) finds those that stand
 * elsewhere in the key, as "Émile" does behind "zoe". SQLite lists all of these as soon as it needs
 * one, so the condition is left out where another key is likely to find fewer rows.
 */
#ifndef DROVER_AGENT_PLANNER_QUERY_RANGE_H
#define DROVER_AGENT_PLANNER_QUERY_RANGE_H

#include "agent/planner/query/spelling.h"

/* Writes what stands behind WHERE. `scope` is the one that is being written. */
void range_where(struct emit *m, struct scope *scope, const struct ast *condition);
/* Writes x LIKE pattern. false: it is another case, and nothing was written. */
bool range_like(struct emit *m, const struct ast *x);

/* --- for first.c --- */

/* A column whose key can be walked through. */
struct range_key {
	const struct scope_table *table;
	const struct scope_column *column;
	struct spelling_place place;
	struct typed typed;
	struct slice sql;
};

/* SQL for walk_options' bounds; .p NULL: there is none. */
struct range_bounds {
	struct slice least, most;
	bool like; /* a pattern gave some */
};

/* Is the expression such a column, of the innermost query's tables? */
bool range_key_of(struct emit *m, const struct ast *x, struct range_key *ret);
/* Of the rows for which the condition is true. */
struct range_bounds range_bounds_of(struct emit *m, const struct range_key *k,
				    const struct ast *condition);
/* Can a key find the condition's rows otherwise than by a range of `own`? NULL: of any such column.
 */
bool range_is_served(struct emit *m, const struct ast *condition, const struct range_key *own);
/* Writes ` walk`(… without the parenthesis at its end. */
void range_begin_walk(struct emit *m, const struct range_key *k, const char *way,
		      struct range_bounds b);

#endif
