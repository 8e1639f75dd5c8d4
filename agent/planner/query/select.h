/* Resolves one SELECT and describes its columns. */
#ifndef DROVER_AGENT_PLANNER_QUERY_SELECT_H
#define DROVER_AGENT_PLANNER_QUERY_SELECT_H

#include "agent/planner/query/first.h"
#include "agent/planner/query/queries.h"

#define SELECT_BASES_MAX 16 /* of a named window */

struct select {
	struct emit *m;
	const struct ast *x;
	struct wish wish;
	struct scope scope;
	struct scope_item *items;
	struct typed *resolved; /* the items before select_convert */
	struct typed *values;	/* the items after select_convert */
	struct plan_column *columns;
	uint32_t n, room;
	const struct term *from, *where; /* " FROM …", " WHERE …" */
	const struct term *order;	 /* with LIMIT */
	struct term *list;		 /* the items */
	struct term *extra;		 /* hidden columns after them, each after a comma */
	bool by_texts; /* a key of GROUP BY has another order as SQLite's text: an ENUM, a TIME */
	bool apart;    /* ORDER BY is in a query without the items */
	bool exposes_first; /* a subquery reads columns of each group's first row */
	bool needs_row;	    /* it has no FROM, and outer_tied() needs a column */
	/* The expressions that the GROUP BY keys stand for; set by full_group_check. */
	const struct ast **keys;
	uint32_t keys_n;
	struct first first;
	struct select *next; /* in wish.united */
};

const struct term *select_resolve(struct emit *m, const struct ast *x, const struct wish *w,
				  struct plan_columns *ret_columns);
/* What a column without an alias is called. */
struct slice select_name(const struct emit *m, const struct ast *x);
/* Is the item a column that is selected under its own name, `name`? */
bool select_is_column(const struct ast *item, struct slice alias, struct slice name);
bool select_merges(const struct ast *x); /* would MySQL merge it into an outer query? */
bool select_has_window(const struct ast *x);
/* The named window that `window` extends, or NULL. */
const struct ast *select_window_base(const struct ast *select, const struct ast *window);
bool select_aggregates(const struct ast *x);	  /* does it contain aggregates? */
bool select_is_grouped(const struct ast *select); /* GROUP BY, or aggregates */

/* --- select_items.c --- */
void select_items(struct select *s);
void select_check_names(struct emit *m, const struct ast *names, uint32_t columns_n);
/* Converts the items to the types of a UNION's columns. */
void select_convert(struct select *s, const struct plan_column *united);
/* Adds a hidden item for sorting or grouping. */
void select_add_key(struct select *s, const struct ast *x, const struct term *key);

/* --- select_outer.c --- */
/* Adds the keys of GROUP BY and ORDER BY that name outer columns to the items, and returns how
 * many. outer_hide_keys removes them from the finished query. */
uint32_t outer_keys(struct select *s);
const struct term *outer_hide_keys(struct select *s, const struct term *query, uint32_t keys_n);
/* Resolves a call. An aggregate that names only an outer query's columns belongs to that query if
 * it stands in a clause there that allows aggregates, and otherwise to its own. */
struct typed outer_call(struct emit *m, const struct ast *x);
/* With scope.ties, makes the value of a name depend on a column of the current query. */
struct typed outer_tied(struct emit *m, struct typed t);
/* Like select_is_grouped(), but an outer query's aggregates make no groups. */
bool outer_is_grouped(const struct select *s);
/* Extends the FROM clause of a subquery that has random values, or variables that the statement
 * assigns, so that SQLite evaluates it again for each outer row. */
const struct term *outer_again(struct select *s, const struct term *from);
/* A suffix for COUNT(*), SUM(1) …: SQLite decides which query an aggregate belongs to by the
 * columns that it names. */
const struct term *outer_tie(struct emit *m);

/* --- select_sorted.c: for a SELECT that assigns variables --- */
/* Must the rows be sorted before the items assign their variables? Not if ORDER BY names such an
 * item. */
bool sorted_first(const struct select *s);
/* The columns that the items need. From then on, the scope's names mean these. */
const struct term *sorted_needed(struct select *s);

/* --- select_full_group.c --- */
/* Call it when the items are resolved, and GROUP BY knows their names. */
void full_group_check(struct select *s);
bool full_group_is_same(const struct ast *a, const struct ast *b); /* expressions */

/* --- select_rollup.c --- */
const struct term *rollup_resolve(struct emit *m, const struct ast *x, const struct wish *w,
				  struct plan_columns *ret_columns);
/* The expression that a BY of the scope's GROUP BY stands for. */
const struct ast *rollup_key(const struct scope *s, const struct ast *by);
/* The position of an expression among the GROUP BY keys, or UINT32_MAX. Keys from position
 * s->keys_n on are rolled up, so their value is NULL. scope_find() does that for columns. */
uint32_t rollup_place(const struct scope *s, const struct ast *x);
/* The NULL that replaces `key` in a row of totals. */
struct typed rollup_total(struct emit *m, struct typed key);
/* Adds the hidden keys by which the parts are put together. */
void rollup_keys(struct select *s);
/* GROUPING(a, b) has a bit for each key that the row aggregates over */
struct typed rollup_grouping(struct emit *m, const struct ast *x);

/* --- select_sort.c: each clause begins with a space, and is NULL if its node is --- */
/* What a BY means: the item at that position or of that name, or the expression itself. */
const struct ast *sort_meant(struct select *s, const struct ast *x, enum clause clause);
/* What is written for a key of ORDER BY: the item's expression, if its position will not do. */
const struct ast *sort_written(const struct select *s, const struct ast *x);
/* ORDER BY, or a GROUP BY that says DESC. */
const struct ast *sort_wanted(const struct ast *select);
const struct term *sort_group(struct select *s, const struct ast *group);
const struct term *sort_order(struct select *s, const struct ast *order);
/* The MATCH in WHERE whose relevance gives the order, or NULL. */
const struct ast *sort_search(const struct ast *select);
/* `nested`: of a subquery that is not sorted. */
const struct term *sort_limit(struct emit *m, const struct ast *limit, bool nested);
/* ORDER BY and LIMIT of an UPDATE or DELETE. */
const struct term *sort_change(struct emit *m, struct scope *scope, const struct ast *x);
/* FETCH FIRST n ROWS WITH TIES: sort_ranks adds two hidden columns, by which sort_ties chooses the
 * rows of the finished query. */
bool sort_has_ties(const struct select *s);
void sort_ranks(struct select *s);
const struct term *sort_ties(struct select *s, const struct term *query);

#endif
