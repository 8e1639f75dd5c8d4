/* Writes tables, as MySQL has them, in SQLite's SQL.
 *
 * Reading a table needs only SQLite's own functions and collations, so that sqlite3 can.
 * Declared types are those of release 0.1.0.
 */
#ifndef DROVER_AGENT_PLANNER_DDL_DEFINE_H
#define DROVER_AGENT_PLANNER_DDL_DEFINE_H

#include "agent/planner/emit.h"
#include "common/proto/value.h"

/* The column that SQLite numbers the rows by: one with AUTO_INCREMENT, or a whole number that is
 * the primary key alone, but no BIGINT UNSIGNED, which may be larger. UINT32_MAX: none. */
uint32_t define_rowid(const struct my_table *t);
/* The current time as a column of that type has it. */
const char *define_now(struct my_type t);
/* Is the column's default value the current time? */
bool define_is_now(const struct my_column *c);
/* A plain default value as the column stores it. */
void define_default(struct emit *m, const struct my_column *c);
void define_literal(struct emit *m, struct value v);
void define_column(struct emit *m, const struct my_table *t, const struct my_column *c);
/* Rejects a change to a column that keeps SQLite's definition (catalog_added.h). */
void define_refuse_added(struct emit *m, const struct my_column *c);
/* Does SQLite's text use nothing but SQLite's own functions? */
bool define_is_portable(struct slice sql);
/* Parses a client's stored statement or expression. The tree's offsets refer to *ret_sql. Returns
 * NULL if it does not parse. */
const struct ast *define_parse(struct emit *m, struct slice text, struct slice *ret_sql);
const struct ast *define_parse_expression(struct emit *m, struct slice text, struct slice *ret_sql);
/* Like define_portable (portable.h), for a query. */
bool define_portable_query(struct emit *m, const struct ast *query);
/* Writes MySQL's expression on the table's columns, or on none if it is NULL. false: it needs more
 * than SQLite has, and nothing was written. */
bool define_expression(struct emit *m, const struct my_table *t, struct slice text, bool condition);
/* define_expression as a constraint. What SQLite cannot check is left out. */
void define_check(struct emit *m, const struct my_table *t, struct slice name,
		  struct slice expression, const char *before);

/* The table's columns and constraints in parentheses, with MySQL's definition as a comment. */
void define_columns(struct emit *m, const struct my_table *t);

/* "table.name": SQLite's names of indexes and triggers are unique in a database, MySQL's in a
 * table. */
struct slice define_joined(struct emit *m, struct slice table, struct slice name,
			   const char *suffix);
/* Full-text and spatial keys are known to MySQL's definition only. */
bool define_has_index(const struct my_key *key);
void define_index(struct emit *m, const struct my_table *t, const struct my_key *key,
		  bool if_not_exists);
/* Does the key have strings that are compared by weights? */
bool define_is_collated(const struct my_table *t, const struct my_key *key);
/* The columns of the plain or of the collated index, in parentheses. */
void define_parts(struct emit *m, const struct my_table *t, const struct my_key *key,
		  bool collated);
/* Converts the column's stored value, written since `at`, to a string for an error message. */
void define_show(struct emit *m, size_t at, const struct my_column *c);
/* Begins a statement that fails with MySQL's duplicate-key error if it selects a row of `table`.
 * The output since `at` is the list of values that the message shows. The caller appends the WHERE
 * clause and a closing parenthesis. */
void define_duplicates(struct emit *m, size_t at, const struct my_key *key, struct slice table);
void define_indexes(struct emit *m, const struct my_table *t, bool if_not_exists);
void define_drop_index(struct emit *m, const struct my_table *t, const struct my_key *key);
/* Gives the indexes of a key of `old_table` the names of the key `name` of `table`. */
void define_rename_index(struct emit *m, const struct my_table *t, const struct my_key *key,
			 struct slice old_table, struct slice table, struct slice name);
/* The same for all indexes of a table that was renamed. */
void define_rename_indexes(struct emit *m, const struct my_table *t, struct slice was,
			   struct slice now);
void define_drop_indexes(struct emit *m, const struct my_table *t);
/* The table's own triggers: those of rules/rules.h, or in format 1 those for ON UPDATE. */
void define_touches(struct emit *m, const struct my_table *t, bool if_not_exists);
/* Appends " AND …" to the condition of an UPDATE trigger, to require that the client has changed
 * the row. */
void define_if_changed(struct emit *m, const struct my_table *t);
bool define_is_touch(const struct my_table *t, const struct catalog_trigger *trigger);
void define_drop_touches(struct emit *m, const struct my_table *t);
/* Completes a new or altered table for its format. `was` and `from` are as in alter.h, or NULL if
 * it is new. */
void define_format(struct emit *m, struct my_table *t, const struct my_table *was, uint32_t **from,
		   bool legacy);
/* Writes MySQL's definition as a comment, after the opening parenthesis. Fails if it could not be
 * read again, since the table or view would then have SQLite's rules. */
void define_note(struct emit *m, const struct my_table *t);
/* Makes the table `name` begin at t's AUTO_INCREMENT option, unless it has a counter. */
void define_first_number(struct emit *m, const struct my_table *t, struct slice name);
/* Writes the table and, if requested, all its dependent objects, in several statements. */
void define_table(struct emit *m, const struct my_table *t, bool if_not_exists, bool whole);

/* Does the table exist? If not, writes a statement that makes the leader check and report the
 * error. */
bool define_finds(struct emit *m, const struct ast *name);

/* Has the table a unique key of the columns that the foreign key refers to? */
bool define_has_parent_key(const struct my_table *parent, const struct my_foreign *f);
/* Adds the parent's primary key to each REFERENCES in the tree that names no columns. */
void define_complete_references(struct emit *m, const struct catalog *c, const struct ast *x);
/* Rejects a foreign key of `t` to columns that cannot be referenced. Only if `strict` must the
 * other table exist already and have the same types, which release 0.1.0 did not require. */
void define_check_foreign(struct emit *m, const struct catalog *c, const struct my_table *t,
			  const struct my_foreign *f, bool strict);
/* A dump can create tables before their parent. If the new parent lacks the key that they need,
 * this fails with mysql_compat, and otherwise warns. */
void define_check_children(struct emit *m, const struct catalog *c, const struct my_table *parent);

#endif
