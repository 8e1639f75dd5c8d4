/* Plans INSERT and REPLACE.
 *
 * A row's values are in the order of `columns`: first those that the statement lists, then those
 * whose defaults SQLite's definition of the table does not have, last those whose defaults name
 * other columns, so that these are known by then. */
#ifndef DROVER_AGENT_PLANNER_DML_INSERT_H
#define DROVER_AGENT_PLANNER_DML_INSERT_H

#include "agent/planner/dml/assign.h"
#include "agent/planner/expr/typed.h"

#define INSERT_NAMED_MAX 1000 /* further names of the query's tables are unknown */

struct insert {
	const struct ast *x;
	const struct my_table *table;
	struct slice classes; /* of its columns, if the rows come from a dump: dump/dump_rows.h */
	bool numbers;	      /* SQLite's rowid is the primary key, and generates ids */
	uint32_t *columns;    /* as the statement lists them, then those that get a
				 default here */
	uint32_t listed_n, columns_n;
	uint32_t numbered;     /* AUTO_INCREMENT's place in `columns`, or UINT32_MAX */
	struct slice defaults; /* the values after those of the statement: ",1,'a'" */
	uint32_t late_n;       /* the last of `columns`: their defaults name other columns */
	const bool *given;     /* columns that a trigger sets; NULL: none */
	bool checks;	       /* enforce.c */
	bool rules;	       /* rules/rules.h */
	bool runs_triggers;    /* it runs the BEFORE triggers itself */
	bool each_row;	       /* each_row.h */
	bool live;	       /* live.h */
	bool wrapped;	       /* its rows go through another query */
	bool deletes;	       /* insert_replace.c */
	bool closes_up;	       /* skipped rows leave their ids to the next ones */
	bool offers_ids;       /* AUTO_INCREMENT values pass through my_id() */
	bool names_unselected; /* its upsert reads a column that the query does not select */
	/* Rows that earlier SQLite statements of this INSERT have written. */
	uint32_t before;
	struct scope_table *source; /* query tables that ON DUPLICATE KEY UPDATE may name */
	/* Columns added to the query because ON DUPLICATE KEY UPDATE names them. */
	uint32_t named_n;
	struct changed row;    /* for values that name columns; row.table NULL: not made yet */
	struct slice *spelled; /* a row's values, for spelling.h; NULL: it has no such keys */
	struct slice *packed;  /* by listed column, the SQL that reads its packed values; or NULL */
	struct slice *only_row; /* by column, its values for the rules; NULL: they read a query */
};

void plan_insert(struct emit *m, const struct ast *x);
void insert_begin(struct emit *m, const struct insert *in); /* INSERT INTO `t`(`a`,…) */
bool insert_has_one_row(const struct insert *in);

/* --- insert_columns.c --- */
void insert_choose_columns(struct emit *m, struct insert *in);
void insert_put_columns(struct emit *m, const struct insert *in);
/* The place of a column among SQLite's: column1, column2 … of VALUES. 0: it is left out. */
uint32_t insert_place_of(const struct insert *in, uint32_t column);
/* With `rules`, all columns are written, but for those whose default only SQLite knows. */
bool insert_writes(const struct insert *in, uint32_t column);
bool insert_is_generated(const struct my_column *c);
bool insert_names_columns(const struct ast *x);
/* Does its default value depend on the row's other ones? */
bool insert_is_late(struct emit *m, const struct my_column *c);
/* Will a trigger set it, so that it may be NULL until then? */
bool insert_is_given(const struct insert *in, uint32_t column);

/* How many values a row has. */
uint32_t insert_width(const struct insert *in);
/* WITH ` rows`(column1,column2,…) AS ( */
void insert_name_rows(struct emit *m, const struct insert *in);

/* --- insert_rows.c --- */
void insert_put_rows(struct emit *m, struct insert *in, const struct ast *rows);
void insert_put_row(struct emit *m, struct insert *in, const struct ast *values, uint32_t row);
/* InnoDB numbers the inserted rows consecutively and leaves the gap after them. SQLite does not, so
 * the ids are assigned row by row. */
bool insert_closes_up(const struct emit *m, const struct insert *in, const struct ast *rows,
		      bool checks);
/* Is it known only at run time which row gets the first generated id? */
bool insert_offers_ids(struct emit *m, const struct insert *in, const struct ast *rows);
/* Copies the output from `at` on to in->only_row, if there is one. */
void insert_keep_value(struct emit *m, struct insert *in, uint32_t column, size_t at);
/* Starts a row: each column has its default until it is assigned. */
void insert_begin_row(struct emit *m, struct insert *in);
/* Writes the defaults that name other columns, for a row whose values are in in->row. */
void insert_put_late(struct emit *m, struct insert *in);
/* Rewrites the row's values as unique keys spell them. Returns the offset of the last one. */
size_t insert_put_spelled(struct emit *m, struct insert *in, size_t start, const char *between);

/* --- insert_packed.c --- */

/* Writes a query that returns the rows from the plan's only parameter. The INSERT stays one SQLite
 * statement, and its values, errors and warnings are those of VALUES. A column must have literals
 * in all rows, or DEFAULT in all, or NOW() in all. false: nothing was written. */
bool insert_put_packed(struct emit *m, struct insert *in, const struct ast *rows);

/* --- insert_query.c --- */
/* INSERT … SELECT: its columns become those of a table ` new`. `around` may be NULL. */
void insert_put_query(struct emit *m, struct insert *in, const struct ast *query,
		      const struct scope *around);

/* --- insert_source.c --- */
/* Adds the columns of its tables that ON DUPLICATE KEY UPDATE names to the query's items. */
void insert_select_named(struct emit *m, struct insert *in, const struct ast *query);
/* Binds the name of a query's column to `as`, unless it is already bound. */
void insert_add_source(struct emit *m, struct insert *in, const struct plan_column *from,
		       struct scope_column as);
/* Does SQLite insert each row of `query` before it computes the next one? It does not if the query
 * reads the target table, or if there is a trigger. */
bool insert_is_in_step(struct emit *m, const struct insert *in, struct slice query);
/* Binds the added columns that are still unbound. Returns SQL that saves their values for the row,
 * to follow the WHERE of ` new`; empty if none needs it. */
struct slice insert_carry(struct emit *m, struct insert *in, const struct plan_columns *all);
/* Like insert_carry(), for an INSERT that runs row by row: binds the added columns to queued
 * values. Returns the items to append to the row's own. */
struct slice insert_queue_named(struct emit *m, struct insert *in, const struct plan_columns *all);

/* --- insert_replace.c --- */
/* Would a foreign key keep rows of the table from being deleted? */
bool replace_is_restricted(const struct catalog *c, const struct my_table *t);
/* Is a separate DELETE run before the statement? */
bool replace_deletes(struct emit *m, const struct catalog *c, const struct insert *in);
/* `rows`: VALUES (…), or the query. */
void replace_put_delete(struct emit *m, const struct insert *in, struct slice rows);

/* --- insert_upsert.c --- */
/* An INSERTED node: VALUES(a) after ON DUPLICATE KEY UPDATE. */
struct typed upsert_inserted(struct emit *m, const struct ast *x);
void upsert_put(struct emit *m, const struct insert *in);
/* Resolves the assignments into *row, whose `nullable` stays. */
void upsert_assign(struct emit *m, const struct insert *in, struct changed *row);
/* ON CONFLICT … DO UPDATE SET `assignments` for each unique key, in MySQL's order. */
void upsert_put_conflicts(struct emit *m, const struct my_table *t, struct slice assignments);
uint32_t upsert_keys(const struct my_table *t);
/* What was to be inserted into the column. */
struct slice upsert_excluded(struct emit *m, const struct my_column *column);

#endif
