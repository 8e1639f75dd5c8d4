/* Plans a whole query: WITH, VALUES and TABLE, and its locking and INTO clauses. */
#ifndef DROVER_AGENT_PLANNER_QUERY_QUERIES_H
#define DROVER_AGENT_PLANNER_QUERY_QUERIES_H

#include "agent/planner/expr/scope.h"

/* What the surroundings want of a query. */
struct wish {
	bool named;		 /* SQLite has to know the columns by their names */
	const struct ast *names; /* NAMES: others than the query's own */
	/* A UNION's columns have the same type in all its parts. NULL: the query's own. */
	const struct my_type *types;
	uint32_t types_n;
	const struct plan_column *first; /* in a recursive query: the first part's columns */
	uint32_t first_n;
	bool compared; /* a UNION, EXCEPT or INTERSECT looks for equal rows */
	/* MySQL makes one query of it and the one around it, which then sees all digits. */
	bool merged;
	bool only;	/* its one item fails if there are several rows */
	bool unlimited; /* without its LIMIT: all rows are counted */
	/* One part of GROUP BY … WITH ROLLUP: with so many keys, and without the clauses behind. */
	bool rolled;
	uint32_t keys_n;
};

/* A query of WITH. */
struct scope_cte {
	const struct scope_cte *next;
	struct slice name;
	struct slice as; /* in SQLite, where a table of its name would be hidden from views */
	const struct ast *query, *names;
	struct plan_columns columns;
	bool ready;
	bool recursive;	   /* it names itself */
	struct slice with; /* of UPDATE or DELETE: the WITH clause, which each use repeats */
};

/* Writes a query, without parentheses. *ret_columns: what it returns; NULL: not asked for. */
void emit_query(struct emit *m, const struct ast *query, struct plan_columns *ret_columns);
/* Plans an UPDATE or DELETE with `plan`, which can use the queries of its WITH clause. */
void queries_around(struct emit *m, const struct ast *x,
		    void (*plan)(struct emit *m, const struct ast *x));
/* How often the tree names this table without a database. */
unsigned queries_uses(const struct ast *x, struct slice name);
void plan_query(struct emit *m, const struct ast *x);
void queries_write(struct emit *m, const struct ast *x, const struct wish *w,
		   struct plan_columns *ret_columns);
/* A query in FROM or WITH: it does not see the tables beside it, only those of `around`, and its
 * columns have names of their own. */
void queries_write_apart(struct emit *m, const struct ast *x, const struct ast *names,
			 const struct scope *around, bool merges, struct plan_columns *ret_columns);

#endif
