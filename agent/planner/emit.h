/* Private to the planner: what its files share while a statement is being written.
 *
 * The first error stays in rc and *e; all later calls do nothing. What is not covered (yet) calls
 * emit_uncovered, and the whole statement is then taken as SQLite's own (plan.h).
 *
 * A row's number is written as _rowid_, since tables do have columns that are called rowid.
 */
#ifndef DROVER_AGENT_PLANNER_EMIT_H
#define DROVER_AGENT_PLANNER_EMIT_H

#include "agent/planner/planner.h"

/* --- names --- */

/* A column of a table in FROM, or of a subquery there. */
struct scope_column {
	struct slice name;
	struct my_type type;
	uint32_t flags;		      /* enum my_column_flag */
	const struct my_table *table; /* where it comes from; NULL: an expression's */
	const struct my_column *column;
	struct slice as; /* SQLite's expression for it, if it is not `alias`.`name` */
	const struct plan_column *inner; /* what a subquery in FROM has here */
};

struct scope_table {
	struct scope_table *next;
	struct slice name; /* by which the statement calls it: the alias, if it has one */
	struct slice database;
	const struct scope_column *columns;
	uint32_t columns_n;
};

/* A name that a SELECT gives to one of its items: for GROUP BY, HAVING and ORDER BY. */
struct scope_item {
	struct slice name;
	const struct ast *x;
	struct my_type type;
	const struct scope *scope; /* in which `x` stands */
};

/* A column that a name without a table means, and that a star stands for. */
struct scope_seen {
	const struct scope_table *table;
	const struct scope_column *column;
};

struct scope {
	const struct scope *outer; /* of the query around this one */
	struct scope_table *tables;
	/* With USING and NATURAL JOIN not all columns are seen, and in another order. NULL: all. */
	const struct scope_seen *seen;
	uint32_t seen_n;
	const struct scope_item *items;
	uint32_t items_n;
	bool items_first; /* in ORDER BY and HAVING an item's name wins over a column's */
	bool listing;	  /* the items are being written: only subqueries know those before them */
	const struct ast *list;	  /* ITEMS, whose own expressions do not know the items' names */
	const struct ast *having; /* in aggregates there, neither */
	const struct ast *keys;	  /* GROUP; with the items it has all that HAVING may name */
	const struct ast *where;  /* the condition, once it is being written: range.h */
	const char *clause;	  /* "where clause", for errors; NULL: "field list" */
	/* A SELECT with groups, in which columns outside of aggregates are not as they are in the
	 * tables: with `firsts`, those that are no keys mean the group's first row, and keys behind
	 * the first `keys_n` are NULL (WITH ROLLUP). */
	const struct ast *grouped;
	uint32_t keys_n;
	bool firsts;
};

struct plan_columns {
	struct plan_column *columns;
	uint32_t n;
};

/* --- the statement --- */

/* Which functions expressions may be written with (plain.c). */
enum plain {
	PLAIN_NONE,	/* ours, as functions.h has them */
	PLAIN_SQLITE,	/* SQLite's own only: for what is stored */
	PLAIN_RELEASED, /* also those of release 0.1.0, of which some nodes are still */
};

#define ASSIGNED_MAX 32 /* places that my_variable has */

struct emit {
	const struct plan_context *c;
	struct slice sql; /* MySQL's text */
	const struct ast *statement;
	struct plan *d;
	struct buf *out;
	struct ast_memory *memory; /* d->memory: as long as the statement */
	const struct scope *scope;
	const struct scope_cte *ctes; /* the queries of WITH that can be named */
	struct err *e;
	int rc;
	bool uncovered;
	struct slice missing; /* a table that this node does not know, and so uncovered */
	bool waits;	      /* for the tables of d->database */
	unsigned modes;	      /* enum parse_mode, by sql_mode */
	unsigned names;	      /* made up so far */
	unsigned views;	      /* around what is being written */
	unsigned views_n;     /* written so far */
	unsigned again;	      /* queries that had to be written twice */
	unsigned nullable;    /* values written so far that may be NULL */
	bool older;	      /* a table with SQLite's rules has been named */
	bool beside;	      /* the scope's functions of groups stand in a subquery: outer.c */
	bool constant;	      /* no table is at hand: in VALUES of INSERT, in SET */
	/* The SELECT whose FROM is being written (emit_query sets it, and puts the outer one back):
	 * information_schema's tables hold only what its WHERE can want. */
	const struct ast *select;
	/* Views in FROM also have the rowids of their tables, as ` row`: their rows are to change.
	 */
	bool view_rows;
	const struct my_table
		*checked; /* a view whose WITH CHECK OPTION the changed rows must keep */
	bool confined;	  /* to the tables that the session has locked */
	bool lax;	  /* values that do not fit into a column are cut, not refused */
	bool strict;	  /* rows change, and texts that are no numbers are refused: 1292 */
	bool alone;	  /* a single row is inserted, whose NULLs are refused even so */
	bool by_row; /* … or refused, by each row that is found: without any, nothing is wrong */
	bool warns;  /* functions in it may have to tell something: my_warned() */
	enum plain plain;
	/* In a trigger: the columns of NEW and OLD may be named. */
	const struct my_table *row;
	bool unborn; /* … and queries of that table do not see NEW, though it is written */
	/* Behind ON DUPLICATE KEY UPDATE: the row that was to be inserted. */
	const struct scope_table *inserted;
	const struct ast *wanted;  /* a function that the session has to call first: function.c */
	unsigned inlined;	   /* functions around what is being written */
	struct assigned *assigned; /* the user variables that the statement assigns: assigned.c */
	uint32_t assigned_n;
};

/* In characters: an ENUM's longest value, or all of a SET's with their commas. */
uint32_t emit_values_length(struct my_type t);

bool emit_ok(const struct emit *m); /* no error, and covered */
void emit_uncovered(struct emit *m);
/* An error of MySQL's: emit_fail(m, 1054, "42S22", "Unknown column '%.*s' …", …). */
void emit_fail(struct emit *m, unsigned number, const char *state, const char *fmt, ...)
	__attribute__((format(printf, 4, 5)));
/* For SHOW WARNINGS: IF EXISTS, and nothing does. */
void emit_note(struct emit *m, unsigned number, const char *fmt, ...)
	__attribute__((format(printf, 3, 4)));
/* A value that was cut, or a default that was missing: SHOW WARNINGS, too. */
void emit_warning(struct emit *m, unsigned number, const char *fmt, ...)
	__attribute__((format(printf, 3, 4)));
void emit_put(struct emit *m, const char *text);
void emit_printf(struct emit *m, const char *fmt, ...) __attribute__((format(printf, 2, 3)));
void emit_slice(struct emit *m, struct slice text);
void emit_name(struct emit *m, struct slice name);	       /* `quoted` */
void emit_text(struct emit *m, struct slice text);	       /* 'quoted' */
void emit_blob(struct emit *m, struct slice bytes);	       /* x'00' */
void emit_whole(struct emit *m, uint64_t v);		       /* as SQLite holds it: number.h */
void emit_insert(struct emit *m, size_t at, const char *text); /* before what follows `at` */
void emit_wrap(struct emit *m, size_t at, const char *before, const char *after);
/* What follows `middle` comes before what stands between `at` and there. */
void emit_turn(struct emit *m, size_t at, size_t middle);
/* The statement in the output is complete; another one follows. */
void emit_end_statement(struct emit *m);
/* Memory of the statement; NULL: there is none, which is in rc then. Zeroed. */
void *emit_memory(struct emit *m, size_t size_bytes);
struct slice emit_keep(struct emit *m, struct slice text); /* a copy there */
/* Moves what was written from `at` on out of the output, and there. */
struct slice emit_take(struct emit *m, size_t at);

/* The tables of the database that a name is in; NULL: an error, uncovered, or they are awaited. It
 * sets the statement's database. */
const struct catalog *emit_catalog(struct emit *m, const struct ast *name);

/* For a stand-in: a statement that is sent instead of the client's, to be planned again if there
 * are newer definitions, and else to fail. Writes a table name that is MySQL's error for the
 * missing table. Never use the name itself: SQLite or own_tables.h may know it, and the stand-in
 * succeed. */
void emit_no_table(struct emit *m, struct slice name);

/* A TABLE node's table; NULL: an error, or uncovered. It sets the statement's database. */
const struct catalog_table *emit_table(struct emit *m, const struct ast *table);

/* --- expressions: expression.c --- */

/* What is known of the value that was written. */
struct typed {
	struct my_type type;
	bool not_null;
	bool literal;  /* a single number or text */
	bool truth;    /* a comparison or a condition: 1, 0 or NULL */
	bool param;    /* a parameter itself */
	bool plain;    /* a literal, parameter or column, written without a function around it */
	bool digits;   /* a literal with more digits than SQLite's numbers have */
	bool marked;   /* a function's result, which tells functions itself that it is a DOUBLE */
	bool quotient; /* with more digits than it shows */
	bool settled;  /* what it is compared with has only those that it shows, too */
	bool hex;      /* 0x41: a text, or a number where one belongs */
	bool loose;    /* a user variable's decimal, which calculates with all digits it may have */
	bool keyed;    /* a decimal column as it is stored: my_type_keyed */
	bool mixed;    /* a text, or a BIGINT UNSIGNED as it is stored: typed_unmix */
	bool utc;      /* a TIMESTAMP as it is stored, while the session's zone is another */
	bool small;    /* a literal that is no real beyond TYPED_SMALL */
	bool equated;  /* the left side of = or IN */
	uint8_t way;   /* of a comparison's left side: compare_common_way(); 0: as the types say */
	uint8_t coercion; /* MySQL's COERCIBILITY(): the lower one's collation compares */
	/* A column itself. Results are described by it, and indexes serve it. */
	const struct scope_column *column;
	const struct scope_table *table;
};

/* Writes an expression. */
struct typed emit_value(struct emit *m, const struct ast *x);
/* The same for ORDER BY: what has MySQL's order. */
struct typed emit_sorted(struct emit *m, const struct ast *x);
/* A table's column, as a star stands for it. */
struct typed emit_column(struct emit *m, const struct scope_table *table,
			 const struct scope_column *column);
/* What stands behind OVER, or behind AS in the clause WINDOW: "(PARTITION BY …)". */
void emit_window(struct emit *m, const struct ast *window);
/* The same as a condition, which SQLite sees as MySQL does: 'a' is false, '1a' true. */
void emit_truth(struct emit *m, const struct ast *x);
/* As the text that MySQL would show: for arguments that become text. */
struct typed emit_shown(struct emit *m, const struct ast *x);

/* --- queries: scope.c, from.c, select.c --- */

/* Writes a query, without parentheses. *ret_columns: what it returns; NULL: not asked for. */
void emit_query(struct emit *m, const struct ast *query, struct plan_columns *ret_columns);
/* Writes the tables behind FROM and puts them into *ret_scope, whose `outer` is set. */
void emit_from(struct emit *m, const struct ast *from, struct scope *ret_scope);
/* Writes a view's query as a table in FROM, without a name. */
void emit_view(struct emit *m, const struct my_table *view, struct plan_columns *ret_columns);
/* The table itself, or a view without MySQL's definition with the columns that its query has as far
 * as it is MySQL's SQL, too; they are MY_FREE. */
const struct catalog_table *emit_known(struct emit *m, const struct catalog *c,
				       const struct catalog_table *t);
/* Finds a COLUMN node's column. NULL: the error is told, or it is an item's name, in *ret_item. */
const struct scope_column *scope_find(struct emit *m, const struct ast *column,
				      const struct scope_table **ret_table,
				      const struct scope_item **ret_item);
/* What is stored in a column under SQLite's rules is not known, whatever its type is. */
struct scope_column scope_column_of(const struct my_table *t, const struct my_column *c);
/* `alias`: empty, if it has none. */
struct scope_table *scope_of_table(struct emit *m, const struct catalog_table *t,
				   struct slice alias);
/* A view's definition has VARCHAR for a number of unknown type. `selected`: by the view's query. */
void scope_keep_numbers(struct scope_table *view, const struct plan_columns *selected);
/* For a subquery in FROM. */
struct scope_table *scope_of_columns(struct emit *m, const struct plan_columns *columns,
				     struct slice alias);
/* A column of this query's tables; NULL: it is none. */
const struct scope_column *scope_column(struct emit *m, const struct scope *s,
					const struct ast *column,
					const struct scope_table **ret_table);
/* Does a table of this query have such a column? */
bool scope_has(const struct scope *s, const struct ast *column);
/* COUNT, SUM … by its name; with OVER it may still be a window's. */
bool scope_is_aggregate(const struct ast *call);
/* Without regard to case, as columns are. */
bool scope_same_name(struct slice a, struct slice b);
/* May a statement call the table so? Temporary and per-user tables are stored under other names. */
bool scope_same_table(struct slice stored, struct slice called);
/* Does x, or a part of it, name a column so? */
bool scope_uses_name(const struct ast *x, struct slice name);

/* --- changes: insert.c, update.c --- */

/* Writes an expression's value as the column stores it: converted, or refused with MySQL's error
 * when the statement runs. `row`: from 1, for the errors; 0: there are many. */
void emit_stored(struct emit *m, const struct ast *x, const struct my_table *t,
		 const struct my_column *column, uint32_t row);
/* The column's default value, as stored; false: it has none. */
bool emit_default(struct emit *m, const struct my_table *t, const struct my_column *column);

/* An INSERTED node: VALUES(a) behind ON DUPLICATE KEY UPDATE. */
struct typed emit_inserted(struct emit *m, const struct ast *x);

/* --- temporary.c --- */

/* Names the session's temporary tables as they are stored, and sets d->temporary. */
void temporary_resolve(struct emit *m, struct ast *x);
/* Does a text that does not parse name one? */
bool temporary_is_named(const struct temporaries *t, struct slice sql);
/* Tells the client the names that it gave. */
void temporary_tell(struct emit *m);

/* How many parameters the tree has, by its highest one. */
uint32_t plan_params(const struct ast *x);

/* --- statements, one function for each kind of node --- */

void plan_query(struct emit *m, const struct ast *x);
void plan_insert(struct emit *m, const struct ast *x);
void plan_update(struct emit *m, const struct ast *x);
void plan_delete(struct emit *m, const struct ast *x);
void plan_create_table(struct emit *m, const struct ast *x);
/* Also CREATE INDEX and DROP INDEX. */
void plan_alter_table(struct emit *m, const struct ast *x);
void plan_create_view(struct emit *m, const struct ast *x);
void plan_create_trigger(struct emit *m, const struct ast *x);
void plan_drop(struct emit *m, const struct ast *x);
void plan_rename(struct emit *m, const struct ast *x);
void plan_truncate(struct emit *m, const struct ast *x);
/* --- function.c --- */

/* Writes the call of a stored function. false: there is none of that name. */
bool function_write(struct emit *m, const struct ast *x, struct typed *ret);
/* Does a body change rows, or may it? */
bool function_changes(const struct ast *x);

/* --- routine.c --- */
void plan_create_routine(struct emit *m, const struct ast *x);
void plan_drop_routine(struct emit *m, const struct ast *x);
void plan_invoke(struct emit *m, const struct ast *x);
/* BEGIN NOT ATOMIC, IF, SIGNAL …: d->tree is a BLOCK whose text defines a procedure with this body.
 */
void plan_compound(struct emit *m, const struct ast *x);
void plan_show(struct emit *m, const struct ast *x);
void plan_describe(struct emit *m, const struct ast *x);
void plan_set(struct emit *m, const struct ast *x);
/* Changes `v` as SET STATEMENT … FOR says. */
int set_for_statement(const struct ast *x, struct variables *v, struct err *e);
void plan_do(struct emit *m, const struct ast *x);
/* PREPARE and EXECUTE, or first the query for their expressions. */
void plan_dynamic(struct emit *m, const struct ast *x);
/* control.c */
void plan_use(struct emit *m, const struct ast *x);
void plan_begin(struct emit *m, const struct ast *x);
void plan_end(struct emit *m, const struct ast *x);
void plan_kill(struct emit *m, const struct ast *x);
void plan_maintain(struct emit *m, const struct ast *x);
void plan_create_database(struct emit *m, const struct ast *x);
void plan_drop_database(struct emit *m, const struct ast *x);
void plan_alter_database(struct emit *m, const struct ast *x);
void plan_other(struct emit *m, const struct ast *x);
/* Writes information_schema.NAME as a table in FROM, `(SELECT …) AS alias`; an empty alias is its
 * name. false: there is no such table, and nothing was written. */
bool plan_schema_table(struct emit *m, struct slice name, struct slice alias,
		       struct scope_table **ret_table);

#endif
