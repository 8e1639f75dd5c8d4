/* Private to the files that write queries. */
#ifndef DROVER_AGENT_PLANNER_QUERY_SELECT_H
#define DROVER_AGENT_PLANNER_QUERY_SELECT_H

#include "agent/planner/query/first.h"

/* What the surroundings want of a query. */
struct wish {
	bool named;		 /* SQLite has to know the columns by their names */
	const struct ast *names; /* NAMES: others than the query's own */
	/* A UNION's columns have the same type in all its parts. NULL: the query's own. */
	const struct my_type *types;
	uint32_t types_n;
	bool compared; /* a UNION, EXCEPT or INTERSECT looks for equal rows */
	/* MySQL makes one query of it and the one around it, which then sees all digits. */
	bool merged;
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
};

/* A SELECT that is being written. */
struct select {
	struct emit *m;
	const struct ast *x;
	const struct wish *wish;
	struct scope scope;
	struct scope_item *items;
	struct typed *values;
	struct plan_column *columns;
	uint32_t n, room;
	bool by_texts; /* a key of GROUP BY has another order as SQLite's text: an ENUM, a TIME */
	bool apart;    /* ORDER BY stands in a query without the items */
	struct first first;
};

/* queries.c */
void queries_write(struct emit *m, const struct ast *x, const struct wish *w,
		   struct plan_columns *ret_columns);
/* A query in FROM or WITH: it does not see the tables beside it, only those of `around`, and its
 * columns have names of their own. */
void queries_write_apart(struct emit *m, const struct ast *x, const struct ast *names,
			 const struct scope *around, bool merges, struct plan_columns *ret_columns);

/* union.c: COMPOUND */
void union_write(struct emit *m, const struct ast *x, const struct wish *w,
		 struct plan_columns *ret_columns);
/* Is it a number that has to be converted to be a DOUBLE, as the UNION's column is? */
bool union_widens(struct my_type part, struct my_type all);
/* Can one value of this type have several forms in SQLite? */
bool union_has_forms(struct my_type t);
/* ORDER BY and LIMIT of `x`, behind what has been written from `at` on. */
void union_sort(struct emit *m, const struct ast *x, const struct wish *w, size_t at,
		const struct plan_columns *all);

/* lateral.c: `before` has the tables that stand before this one. NULL: an error. */
struct scope_table *lateral_json(struct emit *m, const struct ast *x, const struct scope *before);
struct scope_table *lateral_query(struct emit *m, const struct ast *x, const struct scope *before);

/* select.c */
void select_write(struct emit *m, const struct ast *x, const struct wish *w,
		  struct plan_columns *ret_columns);

/* An item that has been written for sorting or grouping only. */
void select_add_key(struct select *s, const struct ast *x);

/* outer.c: behind the items come the keys of GROUP BY and ORDER BY that name outer columns. Returns
 * how many; outer_hide_keys takes them out of the query that has been written from `at` on. */
uint32_t outer_keys(struct select *s);
void outer_hide_keys(struct select *s, size_t at, uint32_t keys_n);

/* first.c: when the items are written */
struct first first_of_select(struct select *s);

/* sorted.c: of a SELECT that assigns variables */
/* Is there an order that the items do not decide? */
bool sorted_first(const struct select *s);
/* Selects the columns that the items need. From then on, the scope's names mean these. */
void sorted_write_needed(struct select *s);

/* What a column without an alias is called. */
struct slice select_name(const struct emit *m, const struct ast *x);
bool select_merges(const struct ast *x);	  /* `merged` */
bool select_aggregates(const struct ast *x);	  /* has it functions of groups? */
bool select_is_grouped(const struct ast *select); /* GROUP BY, or functions of groups */
/* view_change.c: does each row of the query belong to one row of a single table? */
bool view_is_plain(const struct ast *query);

/* full_group.c: when the items are written, and GROUP BY knows their names */
void full_group_check(struct select *s);
bool full_group_is_same(const struct ast *a, const struct ast *b); /* expressions */

/* rollup.c */
void rollup_write(struct emit *m, const struct ast *x, const struct wish *w,
		  struct plan_columns *ret_columns);
/* In this part, is the item a key that the sum runs over? Then it is NULL. Columns are known by
 * their scope. */
bool rollup_is_total(const struct select *s, const struct ast *x, struct slice name);
/* The keys by which the parts are put together: columns behind the SELECT's own. */
void rollup_keys(struct select *s);

/* sort.c */
/* What a BY means: the item at that position or of that name, or the expression itself. */
const struct ast *sort_meant(struct select *s, const struct ast *x, const char *clause);
/* ORDER BY, or a GROUP BY that says DESC. */
const struct ast *sort_wanted(const struct ast *select);
void sort_group(struct select *s, const struct ast *group);
void sort_order(struct select *s, const struct ast *order);
void sort_limit(struct emit *m, const struct ast *limit);
/* FETCH FIRST n ROWS WITH TIES: behind the items come two more, by which sort_ties then takes the
 * rows out of the query that has been written from `at` on. */
bool sort_has_ties(const struct select *s);
void sort_ranks(struct select *s);
void sort_ties(struct select *s, size_t at);

#endif
