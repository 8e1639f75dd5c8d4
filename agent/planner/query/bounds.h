/* What a SELECT's WHERE, ON and ORDER BY let the indexes of its tables do: the basis for hint.h and
 * narrow.h. Nothing here writes SQL or reports an error that resolving would not. */
#ifndef DROVER_AGENT_PLANNER_QUERY_BOUNDS_H
#define DROVER_AGENT_PLANNER_QUERY_BOUNDS_H

#include "agent/planner/expr/typed.h"

#define BOUNDS_MAX 16 /* at most this many conditions of a WHERE are examined */

struct select;

/* A column of one of the SELECT's own base tables; .column is NULL if it is none. */
struct base {
	const struct scope_table *table;
	const struct scope_column *column;
};

/* One of the conditions that AND joins. */
struct bound {
	const struct ast *x;
	/* The column, if x compares it with constants in a way that an index can serve. */
	struct base on;
	enum { BOUND_EQUAL, BOUND_LIST, BOUND_RANGE } kind;
	bool joins; /* it is in the ON of an inner join */
};

struct bounds {
	struct bound of[BOUNDS_MAX];
	uint32_t n;
	bool more; /* there are more than BOUNDS_MAX conditions */
};

/* How far a key can search by the bounds. */
struct reach {
	uint32_t bounds;  /* a bit for each bound that the key uses */
	uint32_t equal_n; /* its first parts, which have one value each */
	bool range;	  /* a part is searched by a range */
	bool unique;	  /* it finds a row at most for each value that is given */
};

/* May these optimizations be used? Only in a query without locks whose SQL is not stored, and not
 * if it may run on a node of release 0.2.0 (emit_is_legacy). */
bool bounds_apply(const struct select *s);
/* Is it a column of a base table, which has MySQL's rules? */
bool bounds_is_base(const struct scope_column *c);
struct base bounds_base(struct select *s, const struct ast *x);
/* The column that a key of ORDER BY or GROUP BY means. */
struct base bounds_base_of_by(struct select *s, const struct ast *by);
/* Has it the same value in all rows and whenever the statement evaluates it? */
bool bounds_is_constant(const struct ast *x);
struct bound bounds_of(struct select *s, const struct ast *condition);
void bounds_find(struct select *s, const struct ast *where, struct bounds *ret);
struct reach bounds_reach(const struct bounds *b, const struct scope_table *t,
			  const struct my_key *key);

enum table_place {
	PLACE_OPTIONAL = 1, /* an outer join may give it a row of NULLs */
	PLACE_NESTED = 2,   /* in a join within parentheses, whose rowids SQLite hides */
};

/* Where a table is in FROM, as a set of these flags; both if that is not known. */
unsigned bounds_place(const struct select *s, const struct scope_table *t);

/* Is the column any part of an index? */
bool bounds_is_in_key(struct base c);
/* Do the indexes that have the column sort it as MIN, MAX and ORDER BY do? An ENUM's do not. */
bool bounds_sorts(struct base c);
/* Is the column this part of the key? The rowid follows the last part. */
bool bounds_is_part(const struct my_key *key, uint32_t part, struct base c);
/* A key that has the column first, or after parts that are given one value; or NULL. */
const struct my_key *bounds_ordering(const struct bounds *b, struct base c);

#endif
