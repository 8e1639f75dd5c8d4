/* Lets indexes find the few rows that decide a query's result, where SQLite would read all.
 *
 * The query stays as it is, and gets a further condition that is true at least for those rows:
 *
 *   - Several of MIN and MAX: the first or last row of each column's index.
 *   - MIN and MAX for each value of a key, COUNT(DISTINCT): the same for each value, which is found
 *     by a search from the one before. The store enables that if the values are few (hint.h).
 *   - ORDER BY an ENUM with LIMIT: the first rows of each value, in the order of the definition.
 *   - A TIMESTAMP in a zone with changing offsets is sorted by its local time, but indexed in UTC:
 *     the rows up to the last wanted one in UTC, and near a change of the offset a day's more.
 */
#ifndef DROVER_AGENT_PLANNER_QUERY_NARROW_H
#define DROVER_AGENT_PLANNER_QUERY_NARROW_H

#include "agent/planner/query/bounds.h"

/* `test` is the resolved WHERE, or NULL. These return NULL for other queries. */
const struct term *narrow_groups(struct select *s, const struct bounds *b, const struct term *test);
const struct term *narrow_order(struct select *s, const struct bounds *b, const struct term *test);

#endif
