/* Writes one SELECT and describes its columns. */
#ifndef DROVER_AGENT_PLANNER_QUERY_SELECT_H
#define DROVER_AGENT_PLANNER_QUERY_SELECT_H

#include "agent/planner/query/first.h"
#include "agent/planner/query/queries.h"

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

void select_write(struct emit *m, const struct ast *x, const struct wish *w,
		  struct plan_columns *ret_columns);

/* An item that has been written for sorting or grouping only. */
void select_add_key(struct select *s, const struct ast *x);

/* select_outer.c: behind the items come the keys of GROUP BY and ORDER BY that name outer columns.
 * Returns how many; outer_hide_keys takes them out of the query that has been written from `at` on.
 */
uint32_t outer_keys(struct select *s);
void outer_hide_keys(struct select *s, size_t at, uint32_t keys_n);
/* Does a subquery's clause call it for the groups of a query around? */
bool outer_is_aggregate(const struct emit *m, const struct ast *call);
/* Behind COUNT(*), SUM(1) …: SQLite tells by the columns that a call names whose rows are meant. */
void outer_tie(struct emit *m);

/* select_sorted.c: of a SELECT that assigns variables */
/* Is there an order that the items do not decide? */
bool sorted_first(const struct select *s);
/* Selects the columns that the items need. From then on, the scope's names mean these. */
void sorted_write_needed(struct select *s);

/* What a column without an alias is called. */
struct slice select_name(const struct emit *m, const struct ast *x);
bool select_merges(const struct ast *x);	  /* `merged` */
bool select_aggregates(const struct ast *x);	  /* has it functions of groups? */
bool select_is_grouped(const struct ast *select); /* GROUP BY, or functions of groups */

/* select_full_group.c: when the items are written, and GROUP BY knows their names */
void full_group_check(struct select *s);
bool full_group_is_same(const struct ast *a, const struct ast *b); /* expressions */

/* select_rollup.c */
void rollup_write(struct emit *m, const struct ast *x, const struct wish *w,
		  struct plan_columns *ret_columns);
/* In this part, is the item a key that the sum runs over? Then it is NULL. Columns are known by
 * their scope. */
bool rollup_is_total(const struct select *s, const struct ast *x, struct slice name);
/* The keys by which the parts are put together: columns behind the SELECT's own. */
void rollup_keys(struct select *s);
/* GROUPING(a, b) has a bit for each key that the row is a sum over */
struct typed rollup_grouping(struct emit *m, const struct ast *x);

/* select_sort.c */
/* What a BY means: the item at that position or of that name, or the expression itself. */
const struct ast *sort_meant(struct select *s, const struct ast *x, const char *clause);
/* ORDER BY, or a GROUP BY that says DESC. */
const struct ast *sort_wanted(const struct ast *select);
void sort_group(struct select *s, const struct ast *group);
void sort_order(struct select *s, const struct ast *order);
/* Writes the ORDER BY that a full-text search in WHERE implies, if there is one. */
void sort_by_relevance(struct select *s, const struct ast *where);
void sort_limit(struct emit *m, const struct ast *limit);
/* FETCH FIRST n ROWS WITH TIES: behind the items come two more, by which sort_ties then takes the
 * rows out of the query that has been written from `at` on. */
bool sort_has_ties(const struct select *s);
void sort_ranks(struct select *s);
void sort_ties(struct select *s, size_t at);

#endif
