/* Lets the key of a column whose collation ignores accents (spelling.h) find the first rows in its
 * order: ORDER BY a LIMIT n, MIN(a), MAX(a).
 *
 * The statement sorts by the collation as usual, but only the candidate rows. Its WHERE moves into
 * a subquery, which tries it on one row after the other, in the order of a walk
 * (agent/store/functions/walk.h), until it has enough:
 *
 *     WHERE t.rowid IN (SELECT … FROM ` walk`(…) CROSS JOIN t ON … WHERE … LIMIT n)
 *
 * So it stays a statement on its table, whose rows can be locked or changed. Other tables may be
 * joined by LEFT JOIN, which loses no row, if WHERE does not name them. Where WHERE has a key of
 * its own, that one is used. */
#ifndef DROVER_AGENT_PLANNER_QUERY_FIRST_H
#define DROVER_AGENT_PLANNER_QUERY_FIRST_H

#include "agent/planner/query/range.h"

struct first {
	struct range_key key;	 /* .table NULL: it is no such statement */
	bool up, down;		 /* both: MIN and MAX */
	const struct ast *limit; /* NULL: MIN or MAX */
	/* The walk may return more rows than LIMIT and OFFSET need, so the statement must still
	 * apply them. The extra rows are those that tie with the last one, or all rows if WHERE
	 * rejects too many (functions.h). */
	bool more;
	bool sorted; /* MIN and MAX in format 2, where the index has the right order without a walk
		      */
};

/* Of UPDATE and DELETE. */
struct first first_of_change(struct emit *m, struct scope *scope, const struct ast *x);
/* The condition after WHERE, for any statement. `where` and the result may be NULL. */
const struct term *first_where(struct emit *m, struct scope *scope, const struct first *f,
			       const struct ast *where);
/* What replaces the LIMIT after a query's ORDER BY; NULL: it stays. */
const struct term *first_order_end(struct emit *m, const struct first *f);

/* Of a SELECT, once its items are resolved. */
struct select;
struct first first_of_select(struct select *s);
/* Resolves an ORDER BY key: an item's name or position takes precedence over a column. */
const struct ast *first_meant(const struct select *s, const struct ast *by);
/* Does x have a window function or one of SQLite's own aggregates, even in a subquery? These may
 * need all rows. */
bool first_sees_all(const struct ast *x);

#endif
