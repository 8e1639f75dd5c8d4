/* Name resolution: the tables and columns that are visible at a place in a query. */
#ifndef DROVER_AGENT_PLANNER_EXPR_SCOPE_H
#define DROVER_AGENT_PLANNER_EXPR_SCOPE_H

#include "agent/planner/expr/term.h"

/* A column of a table in FROM, or of a subquery there. */
struct scope_column {
	struct slice name;
	struct my_type type;
	uint32_t flags;		      /* enum my_column_flag */
	const struct my_table *table; /* where it comes from; NULL: an expression's */
	const struct my_column *column;
	struct slice as;   /* SQLite's expression for it, if it is not `alias`.`name` */
	struct term *slot; /* of a view or subquery that the optimizer may merge; or NULL */
	const struct plan_column *inner;    /* the result column of a subquery in FROM */
	const struct plan_column *selected; /* what a view's query has here */
	bool widened;	  /* an integer that a view or subquery computes: typed.declared */
	bool keeps_name;  /* a result has this spelling of the name, not that of the query */
	bool sorts_lower; /* a name in information_schema: in lower case, so _ precedes letters */
};

struct scope_table {
	struct scope_table *next;
	struct slice name; /* by which the statement calls it: the alias, if it has one */
	struct slice database;
	struct slice as;		    /* its alias in SQLite, if that is not `name` */
	const struct catalog_table *stored; /* NULL: it is a query */
	struct select *select;		    /* of a view or query; may be NULL */
	struct select *parts;		    /* as in struct plan_columns */
	const struct scope_column *columns;
	uint32_t columns_n;
	bool is_row; /* that is being written: dml/assign.h */
	bool shared; /* its query, one of WITH, may have other users */
	/* If it is in a block of the optimizer (optimizer/block.h): */
	uint64_t bit;
	struct term *alias;
	struct slice renamed; /* its alias in SQLite, if a rule has changed that */
};

/* A name that a SELECT gives to one of its items: for GROUP BY, HAVING and ORDER BY. */
struct scope_item {
	struct slice name;
	const struct ast *x;
	struct my_type type;
	const struct scope *scope; /* in which `x` stands */
};

/* A column that an unqualified name can refer to, and that `*` expands to. */
struct scope_seen {
	const struct scope_table *table;
	const struct scope_column *column;
};

enum clause {
	CLAUSE_FIELDS,
	CLAUSE_ON,
	CLAUSE_WHERE,
	CLAUSE_GROUP,
	CLAUSE_HAVING,
	CLAUSE_ORDER,
	CLAUSE_SET,
	CLAUSE_UPSERT, /* ON DUPLICATE KEY UPDATE */
};

struct scope {
	const struct scope *outer; /* of the query around this one */
	struct select *select;	   /* NULL: of an ON or of another statement */
	struct scope_table *tables;
	const struct scope_table *last; /* of an ON, whose list of tables goes on; or NULL */
	/* With USING and NATURAL JOIN not all columns are visible, and order differs. NULL: all. */
	const struct scope_seen *seen;
	uint32_t seen_n;
	const struct scope_item *items;
	uint32_t items_n;
	bool items_first;	  /* in ORDER BY and HAVING an item's name wins over a column's */
	bool listing;		  /* writing the items: only subqueries see the earlier items */
	const struct ast *list;	  /* ITEMS, whose own expressions do not know the items' names */
	const struct ast *having; /* in aggregates there, a column hides an item */
	const struct ast *order;  /* likewise */
	const struct ast *keys;	  /* GROUP; with the items it has all that HAVING may name */
	const struct ast *where;  /* the condition, once it is being written: range.h */
	struct block *block;	  /* optimizer/block.h; NULL: it has none */
	struct conjunct **conjuncts_end; /* while its condition is resolved */
	const struct scope_hint *hints;	 /* for its parts: query/hint.h */
	enum clause clause;		 /* the one that is being resolved */
	/* A SELECT with groups, in which columns outside of aggregates are not as they are in the
	 * tables: with `firsts`, those that are not keys mean the group's first row, and keys after
	 * the first `keys_n` are NULL (WITH ROLLUP). */
	const struct ast *grouped;
	uint32_t keys_n;
	bool firsts;
	bool allows_aggregates; /* the current clause does */
	bool ties; /* in an aggregate of this query that names only outer values: outer_tied() */
};

/* Finds a COLUMN node's column. NULL: an error was set, or it is an item's name, in *ret_item. */
const struct scope_column *scope_find(struct emit *m, const struct ast *column,
				      const struct scope_table **ret_table,
				      const struct scope_item **ret_item);
/* What is stored in a column under SQLite's rules is not known, whatever its type is. */
struct scope_column scope_column_of(const struct my_table *t, const struct my_column *c);
/* Is it of a view or subquery? Then its values may have more digits than its type says. */
bool scope_is_computed(const struct scope_column *c);
/* The column of a stored table that it is, also through views and subqueries without UNION;
 * or NULLs. Both arguments may be NULL. */
struct scope_seen scope_origin(const struct scope_table *t, const struct scope_column *c);
/* Has it, or one around it, any table? `s` may be NULL. */
bool scope_has_tables(const struct scope *s);
/* `alias`: empty, if it has none. */
struct scope_table *scope_of_table(struct emit *m, const struct catalog_table *t,
				   struct slice alias);
/* A view's definition has VARCHAR for a number of unknown type. `selected`: by the view's query. */
void scope_keep_numbers(struct scope_table *view, const struct plan_columns *selected);
/* For a subquery in FROM. */
struct scope_table *scope_of_columns(struct emit *m, const struct plan_columns *columns,
				     struct slice alias);
/* What SQLite calls the table. */
const struct term *scope_alias(struct emit *m, const struct scope_table *t);
/* `table`.`column`, or the column's own expression. */
const struct term *scope_term(struct emit *m, const struct scope_table *t,
			      const struct scope_column *c);
/* A COLUMN node that names it, at the position of `place`; NULL: no memory. */
struct ast *scope_column_node(struct emit *m, const struct scope_table *t,
			      const struct scope_column *c, const struct ast *place);
/* The clause that is being resolved, and its name in MySQL's errors. */
enum clause scope_clause(const struct emit *m);
const char *scope_clause_name(enum clause clause);
/* Is it WHERE or ON? SQLite looks for rows by these only. */
bool scope_in_condition(const struct emit *m);
/* A trigger's variable, or a column of NEW or OLD; NULL: it is none. */
const struct scope_column *scope_local(const struct emit *m, const struct ast *name,
				       const struct scope_table **ret_table);
/* A column of this query's tables; NULL: it is none, or a variable hides it. */
const struct scope_column *scope_column(struct emit *m, const struct scope *s,
					const struct ast *column,
					const struct scope_table **ret_table);
/* How many tables of this query have a column of that name, regardless of USING. */
uint32_t scope_count(const struct scope *s, const struct ast *column);
/* The item of this query that has the name, or NULL. It fails if that is ambiguous. */
const struct scope_item *scope_item(struct emit *m, const struct scope *s,
				    const struct ast *column);
/* COUNT, SUM … by its name; with OVER it may still be a window's. */
bool scope_is_aggregate(const struct ast *call);
/* Is `x` inside an aggregate that is a part of `whole`? */
bool scope_in_aggregate(const struct ast *whole, const struct ast *x);
/* Does the name refer to the table? Temporary and per-user tables are stored under other names. */
bool scope_same_table(struct slice stored, struct slice called);
/* Does x, or a part of it, refer to a column of this name? */
bool scope_uses_name(const struct ast *x, struct slice name);

#endif
