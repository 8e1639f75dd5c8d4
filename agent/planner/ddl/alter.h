/* ALTER TABLE: the old and new definitions of a table, and the conversion between them.
 *
 * There are two methods, each one operation that every node executes itself (SQL_DEFINE). Where the
 * stored rows already match the new definition, only SQLite's text of the table is replaced.
 * Otherwise a new table is created, filled with the converted rows, and replaces the old one. On a
 * large table the store does both concurrently with the writer (agent/store/online/online.h). */
#ifndef DROVER_AGENT_PLANNER_DDL_ALTER_H
#define DROVER_AGENT_PLANNER_DDL_ALTER_H

#include "agent/planner/emit.h"

struct alteration {
	const struct catalog *catalog;
	const struct catalog_table *old;
	const struct my_table *was; /* old->table */
	struct my_table now;	    /* still with the old name */
	uint32_t *from;		    /* for each new column its place in the old table */
	const struct ast *sorted;   /* the statement, if its ORDER BY sorts the rows */
};

/* Does the statement request a rebuild of the table? */
bool alter_adopts(const struct ast *alter);
/* Makes a->now a definition of MySQL's, if the old one was SQLite's. */
void alter_adopt(struct emit *m, struct alteration *a);

/* The same changes by SQLite's own ALTER TABLE, which leaves the table as it is otherwise. `to`:
 * its name from then on. */
void alter_in_place(struct emit *m, const struct alteration *a, struct slice to);

/* May the rows stay as they are? `may_append`: also if they would lack the last columns. */
bool alter_keeps_rows(const struct alteration *a, bool may_append);
/* The new table's `added_from` (struct my_table), if the rows are not copied. */
uint32_t alter_added_from(const struct alteration *a);
/* Rows that were written before a column was added lack it, and show its default. Does the change
 * keep those defaults? If not, the store writes the old default into these rows. */
bool alter_keeps_missing(const struct alteration *a);
/* Can all generated columns keep their stored values? Computing them again may change them, since
 * they may depend on the time zone of the session that wrote the row. */
bool alter_keeps_generated(const struct alteration *a);
/* Is every value of one type also a value of the other, in the same format? */
bool alter_keeps_value(struct my_type was, struct my_type now);
/* Rebuilds the table, with its rows but without its indexes and triggers. */
void alter_rows(struct emit *m, const struct alteration *a);
/* Writes what alter_rows() stores in a column, with the columns in `scope`. */
void alter_put_value(struct emit *m, const struct alteration *a, uint32_t column,
		     const struct scope *scope);
/* Whether a new column gets another value in each row: a number or a UUID. */
bool alter_numbers_rows(struct emit *m, const struct my_column *added);
/* Adds the change to the first statement's descriptor. `copies`: it is made by alter_rows(). */
void alter_describe(struct emit *m, const struct alteration *a, bool copies);
/* Ends the statement with MySQL's error if two old rows will be the same in a unique key. */
void alter_name_duplicate(struct emit *m, const struct alteration *a, const struct my_key *key);
/* Of the old rows that will be the same in a unique key, removes all but the first one. */
void alter_drop_duplicates(struct emit *m, const struct alteration *a, const struct my_key *key);
/* Replaces SQLite's text of a table, if it differs from `old`. `same_defaults`: as
 * alter_keeps_missing(). */
void alter_text(struct emit *m, const struct my_table *t, struct slice old, bool same_defaults);
/* Rejects changes to columns that foreign keys need. With `writes`, it instead writes the SQL that
 * puts the new column names into the foreign keys of other tables. */
void alter_foreigns(struct emit *m, const struct alteration *a, bool writes);
bool alter_had_foreign(const struct alteration *a, const struct my_foreign *now);
/* Checks the existing rows against new foreign keys, and against those that compare differently. */
void alter_check_references(struct emit *m, const struct alteration *a);

/* Also CREATE INDEX and DROP INDEX. */
void plan_alter_table(struct emit *m, const struct ast *x);

#endif
