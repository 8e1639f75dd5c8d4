/* SQLite runs EXISTS for each outer row, and IN (SELECT …) once and in full. MySQL makes a join of
 * either and begins with the smaller side. Where the subquery is one of WHERE's conditions and has
 * a single table, conditions that change no result allow the same:
 *
 *   - EXISTS (SELECT … FROM b WHERE b.k = a.k AND b.n > 5) also gets a.k IN (SELECT k FROM b WHERE
 *     n > 5), if no key serves the outer WHERE and the store counts few such rows (hint.h).
 *   - a.k IN (SELECT k FROM b WHERE …) gets b.k = a.k within it, if no key of b serves its WHERE
 *     while a key with few rows for each value serves the outer one.
 */
#ifndef DROVER_AGENT_PLANNER_QUERY_SEMIJOIN_H
#define DROVER_AGENT_PLANNER_QUERY_SEMIJOIN_H

#include "agent/planner/query/bounds.h"

/* Lives while a SELECT's WHERE is resolved, as its scope's `semijoin`. */
struct semijoin {
	struct select *outer;
	const struct bounds *bounds;
	const struct term *implied; /* a further condition for the outer WHERE, or NULL */
};

/* Call it for each SELECT. Returns a further condition for its own WHERE, or NULL. */
const struct term *semijoin_inner(struct select *s, const struct bounds *b);

#endif
