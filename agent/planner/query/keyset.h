/* Paging by key is often written as a > x OR (a = x AND id > y). SQLite searches twice for that and
 * sorts all the remaining rows. With a >= x beside it, which follows from it, it reads the index
 * from x on and stops at the LIMIT.
 */
#ifndef DROVER_AGENT_PLANNER_QUERY_KEYSET_H
#define DROVER_AGENT_PLANNER_QUERY_KEYSET_H

#include "agent/planner/query/bounds.h"

/* A condition that is true for all the rows of one of the bounds; NULL: none is of this kind. */
const struct term *keyset_bound(struct select *s, const struct bounds *b);

#endif
