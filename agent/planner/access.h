/* Describes the tables and rows that a statement uses (common/proto/descriptor.h), for the store to
 * lock them.
 *
 * A wrong description would mean a missing lock, and none at all only leaves the work to the store.
 * So a statement is described only if all of these hold:
 *   - it is one SELECT, UPDATE, DELETE or INSERT … VALUES, which skips no rows for their keys;
 *   - it names no table besides those of its own FROM, and these are neither views nor SQLite's;
 *   - its conditions give the same result when they are evaluated again;
 *   - it is planned for the cache. Otherwise the store takes the literals out of its text.
 * Triggers and cascades that SQLite runs are not described. tests/e2e/mysql/descriptors.t compares
 * the descriptions with what the store derives from the text.
 *
 * Threads: pure.
 */
#ifndef DROVER_AGENT_PLANNER_ACCESS_H
#define DROVER_AGENT_PLANNER_ACCESS_H

#include "agent/planner/expr/scope.h"

/* The clauses that choose a statement's rows. Each term begins with a space and its keyword. */
struct access_scan {
	const struct scope *scope;
	const struct term *from, *where;
	/* ORDER BY and LIMIT, if they apply to the tables' rows, and the items that they may name.
	 */
	const struct term *order, *items;
};

/* These fill m->next. Call them when the whole statement is resolved. */
void access_describe_scan(struct emit *m, const struct access_scan *s);
void access_describe_insert(struct emit *m, const struct catalog_table *t);

#endif
