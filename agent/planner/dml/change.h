/* Private to the planner's changes of rows: INSERT, REPLACE, UPDATE, DELETE. */
#ifndef DROVER_AGENT_PLANNER_DML_CHANGE_H
#define DROVER_AGENT_PLANNER_DML_CHANGE_H

#include "agent/planner/emit.h"

/* --- stored.c --- */

/* The AUTO_INCREMENT column's value: NULL, and 0 unless sql_mode says
 * otherwise, become SQLite's next number. Returns which id the client is told.
 */
enum plan_ids stored_numbered(struct emit *m, const struct ast *x, const struct my_table *t,
			      const struct my_column *column, uint32_t row);
/* Converts the value that was written from `at` on. */
void stored_convert(struct emit *m, size_t at, const struct typed *v, const struct my_table *t,
		    const struct my_column *column, uint32_t row);
/* Values that do not fit are cut: with IGNORE, or without strict sql_mode. */
bool stored_lax(const struct emit *m, const struct ast *statement);

/* --- assign.c --- */

/* A table whose columns can get other meanings while a statement is written:
 * `a` in SET b = a is what a was set to before. */
struct changed {
	const struct my_table *table;
	struct scope_table scope;
	struct scope_column *columns; /* the scope's, table->columns_n of them */
	struct slice *values;	      /* by column: what it is set to; .p NULL: it is not */
};
/* false: no memory. `alias`: by which the statement calls it. */
bool changed_init(struct emit *m, struct changed *c, const struct my_table *t, struct slice alias);
/* Takes what was written from `at` on as the column's value, and out of the
 * output. */
void changed_take(struct emit *m, struct changed *c, uint32_t column, size_t at);
/* UINT32_MAX: none of this name, which is an error in the clause `where`. */
uint32_t changed_column(struct emit *m, const struct my_table *t, const struct ast *name,
			const char *where);
/* The same error for a column that is named with another table. */
void changed_check_table(struct emit *m, const struct ast *column, struct slice table,
			 const char *where);
/* Generated columns take no values. */
void changed_refuse(struct emit *m, const struct my_table *t, uint32_t column);
/* Reads `a = x, b = y`; each x sees the assignments before it. `by_row`: they are evaluated where
 * `rowid` means the row, and a value that does not fit fails only there. */
void changed_assign(struct emit *m, struct changed *c, const struct ast *assignments, bool by_row);
/* Writes `a`=…,`b`=… */
void changed_put(struct emit *m, const struct changed *c);

/* --- enforce.c: what SQLite's definition of the table does not check --- */
bool check_needed(struct emit *m, const struct my_table *t);
/* Around the value that was written from `at` on: an error, unless all CHECKs are met. Their
 * columns are those of the scope. */
void check_put(struct emit *m, const struct my_table *t, size_t at);
/* The same for assignments. */
void check_changed(struct emit *m, struct changed *c);

/* --- shift.c: columns that get their values in two steps --- */
/* UINT32_MAX: there is none. */
uint32_t shift_column(const struct changed *c, const struct ast *update);
/* Before the UPDATE, whose value for the column it changes, and behind it. */
void shift_begin(struct emit *m, struct changed *c, uint32_t column, const struct ast *update);
void shift_end(struct emit *m, const struct changed *c, uint32_t column, const struct ast *update);

/* --- joined.c: of several tables --- */
void joined_update(struct emit *m, const struct ast *x);
void joined_delete(struct emit *m, const struct ast *x);

/* --- view_change.c: views whose rows can be changed --- */

#define VIEW_LIST 0 /* of my_keep, for WITH CHECK OPTION */

struct view_base {
	const struct my_table *table; /* whose rows they are */
	const uint32_t *columns;      /* by the view's: the table's; UINT32_MAX: an expression */
	const struct my_table
		*checked; /* the view whose WITH CHECK OPTION holds; NULL: none has it */
};
/* false: its rows cannot be changed. */
bool view_base(struct emit *m, const struct catalog *c, const struct my_table *view,
	       struct view_base *ret_base);
/* Is it a view of MySQL's, and do no INSTEAD OF triggers take its changes? */
bool view_is_planned(const struct catalog *c, const struct catalog_table *t);
/* Makes an INSERT into a view one into its table. */
void view_insert(struct emit *m, struct ast *insert);
/* With m->checked, rows that a statement changes are remembered by my_keep(VIEW_LIST, rowid). These
 * stand before and behind the statement: the rows must be in the view then. */
void view_forget(struct emit *m, const struct my_table *table, const struct ast *statement);
void view_check(struct emit *m, const struct ast *statement);

/* --- returning.c --- */
/* RETURNING, if the statement has it. `table`: the TABLE node that changes. */
void returning_put(struct emit *m, const struct ast *statement, const struct ast *table);

/* Where one statement becomes several, each is given all parameters, and so has to name the last
 * one. To stand behind a condition. */
void changed_name_params(struct emit *m, const struct ast *statement);

/* --- upsert.c --- */
/* `source`: columns of INSERT … SELECT's query, which the assignments may name. */
void upsert_put(struct emit *m, const struct ast *insert, const struct my_table *t,
		struct scope_table *source);
/* What was to be inserted into the column. */
struct slice upsert_excluded(struct emit *m, const struct my_column *column);

#endif
