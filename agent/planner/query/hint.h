/* Marks the places of a query at which the store decides when it runs (common/mysql/hint.h).
 *
 * The conditions on keys are marked only if SQLite has a choice that depends on their values:
 * between two keys, between a range and an order or a join, or between a key and the order that a
 * LIMIT wants. A query that a unique key answers has no marks, and costs nothing more.
 */
#ifndef DROVER_AGENT_PLANNER_QUERY_HINT_H
#define DROVER_AGENT_PLANNER_QUERY_HINT_H

#include "agent/planner/query/bounds.h"

/* A condition of WHERE, and the comment that opens its mark. */
struct scope_hint {
	const struct scope_hint *next;
	const struct ast *x;
	const struct term *opening;
};

/* Set the scope's `hints`. Call them before WHERE is resolved. */
void hint_keys(struct select *s, const struct bounds *b);
void hint_words(struct select *s, const struct bounds *b);
/* The resolved condition `x`, within its mark if it has one. */
struct typed hint_put(struct emit *m, const struct ast *x, struct typed t);

/* A condition that is `condition` if the column has many rows for each value, and else true. */
const struct term *hint_if_dense(struct emit *m, struct base c, const struct term *condition);

#endif
