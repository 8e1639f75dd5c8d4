/* Plans a whole query: WITH, VALUES and TABLE, and its locking and INTO clauses. */
#ifndef DROVER_AGENT_PLANNER_QUERY_QUERIES_H
#define DROVER_AGENT_PLANNER_QUERY_QUERIES_H

#include "agent/planner/expr/scope.h"

/* What the enclosing statement requires of a query. */
struct wish {
	bool named;		 /* SQLite has to know the columns by their names */
	const struct ast *names; /* NAMES that replace the query's own */
	/* Collects the SELECTs of a UNION, whose items get the types of its columns at the end. */
	struct select **united;
	const struct term *lead;	 /* a hidden first column, with its comma */
	const struct plan_column *first; /* in a recursive query: the first part's columns */
	uint32_t first_n;
	bool compared; /* a UNION, EXCEPT or INTERSECT looks for equal rows */
	/* MySQL merges it into the outer query, which then sees all digits. */
	bool merged;
	bool apart;	/* a derived table, CTE or view, not a part of an expression */
	bool bare;	/* only its items, for RETURNING */
	bool only;	/* its one item fails if there are several rows */
	bool exists;	/* only whether it has a row matters */
	bool unlimited; /* without its LIMIT: all rows are counted */
	/* One part of GROUP BY … WITH ROLLUP: with this many keys and no later clauses. */
	bool rolled;
	uint32_t keys_n;
};

/* A query of WITH. */
struct scope_cte {
	const struct scope_cte *next;
	struct slice name;
	struct slice as; /* alias in SQLite, since `name` could hide a table that a view uses */
	const struct ast *query, *names;
	struct plan_columns columns;
	bool ready;
	bool repeatable, shared; /* for the optimizer: optimizer/block.h, and scope_table.shared */
	bool recursive;		 /* it names itself */
	const struct term *with; /* of UPDATE or DELETE: the WITH clause, which each use repeats */
};

/* Makes SQLite store the rows before it uses them. */
const struct term *queries_once(struct emit *m, const struct term *query);
/* Resolves a query, which has no parentheses. *ret_columns: what it returns; NULL: not asked for.
 */
const struct term *queries_resolve(struct emit *m, const struct ast *x,
				   struct plan_columns *ret_columns);
const struct term *queries_resolve_as(struct emit *m, const struct ast *x, const struct wish *w,
				      struct plan_columns *ret_columns);
/* A query in FROM or WITH: it does not see the tables beside it, only those of `around`, and its
 * columns have names of their own. */
const struct term *queries_resolve_apart(struct emit *m, const struct ast *x,
					 const struct ast *names, const struct scope *around,
					 bool merges, struct plan_columns *ret_columns);
/* Returns a list of "FORM AS name" for the columns. The % in `form` becomes the column's number,
 * counted from `first`. */
const struct term *queries_rename(struct emit *m, const char *form, uint32_t first,
				  const struct plan_column *columns, uint32_t n);

/* Plans an UPDATE or DELETE with `plan`, which can use the queries of its WITH clause. */
void queries_around(struct emit *m, const struct ast *x,
		    void (*plan)(struct emit *m, const struct ast *x));
/* How often the tree names this table without a database. */
unsigned queries_uses(const struct ast *x, struct slice name);
void plan_query(struct emit *m, const struct ast *x);
#endif
