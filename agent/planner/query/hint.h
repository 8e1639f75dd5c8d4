/* Marks the places of a query at which the store decides when it runs (common/mysql/hint.h).
 *
 * The conditions on keys are marked only if SQLite has a choice that depends on their values:
 * between two keys, between a key and a join, between a range and an order, or between a key and
 * the order that a LIMIT wants. A query that a unique key answers has no marks, and costs nothing
 * more. Conditions that no key serves are marked only in a join that has to read all its rows.
 */
#ifndef DROVER_AGENT_PLANNER_QUERY_HINT_H
#define DROVER_AGENT_PLANNER_QUERY_HINT_H

#include "agent/planner/query/bounds.h"

/* A condition of WHERE, and the comment that opens its mark. */
struct scope_hint {
	const struct scope_hint *next;
	const struct ast *x;
	const struct term *opening;
	int64_t query; /* the number that the marks of keys share; -1: it is another mark */
};

/* Set the scope's `hints`. Call them before WHERE is resolved. */
void hint_keys(struct select *s, const struct bounds *b);
void hint_words(struct select *s, const struct bounds *b);
/* The MATCH that must not be 0 for the condition to be true; or NULL. */
const struct ast *hint_match_of(const struct ast *x);
/* The subquery of a MATCH's totals, within a mark if an index can supply them. */
const struct term *hint_totals(struct emit *m, const struct ast *match,
			       const struct term *subquery);
/* Marked copies of the conditions in ON, for WHERE; or NULL. */
const struct term *hint_joins(struct select *s, const struct bounds *b);
/* Further conditions for WHERE, which are true unless the store replaces them; or NULL. Call them
 * after WHERE is resolved, and hint_filters() only if it may be evaluated twice. */
const struct term *hint_members(struct select *s, const struct bounds *b);
const struct term *hint_filters(struct select *s, const struct bounds *b);
/* The resolved condition `x`, within its mark if it has one. */
struct typed hint_put(struct emit *m, const struct ast *x, struct typed t);

/* A condition that is `condition` if the column has many rows for each value, and else true. */
const struct term *hint_if_dense(struct emit *m, struct base c, const struct term *condition);
/* `condition` if the keys that hint_keys() has marked find many rows, and else true; or NULL. */
const struct term *hint_if_many(struct select *s, struct base c, const struct term *condition);
/* The rows after which the query stops, if an index has them in its order; or 0. */
int64_t hint_rows_read(struct select *s, const struct bounds *b);

/* For the optimizer's races (optimizer/searches.h). `keys` has a bit for each `key`. These return
 * NULL if the table's name cannot be in a hint.
 *
 * A condition that is always true, but has the store count the rows for `search`. */
const struct term *hint_counted(struct emit *m, struct base c, unsigned query, unsigned key,
				int64_t rows, const struct term *search);
/* `condition` if one of the keys has won with fewer rows than the column's table has; else true.
 * `very`: with not much more than the square root of that. */
const struct term *hint_if_few(struct emit *m, struct base c, unsigned query, uint32_t keys,
			       bool very, const struct term *condition);
/* A condition that is always true, but has the store sample those that no key serves; or NULL. */
const struct term *hint_samples(struct select *s, const struct bounds *b, int64_t query);

/* The arguments of HINT_PROBE. */
struct hint_probe {
	struct base searched;
	unsigned query;
	uint32_t outer_keys, inner_keys;
	bool scans;		   /* it may have to read all rows with one value */
	const struct term *tables; /* from hint_table_name(); NULL: the query does not stop early */
};
/* Any SQL, which is omitted if the store prefers a list to probes. */
const struct term *hint_probe(struct emit *m, const struct hint_probe *p, const struct term *sql);
const struct term *hint_table_name(struct emit *m, const struct my_table *t);

#endif
