/* Names, texts and definitions of tables as SQL, for each kind of database.
 *
 * The primary key, `indexes` and `foreign_keys` become constraints. A column's `unique` and
 * `references` only shape its values.
 *
 * Threads: pure.
 */
#ifndef DROVER_CONSOLE_TESTING_LOAD_DRIVERS_SQL_TEXT_H
#define DROVER_CONSOLE_TESTING_LOAD_DRIVERS_SQL_TEXT_H

#include "console/testing/load/datagen/schema.h"

enum sql_dialect { SQL_OF_MYSQL, SQL_OF_POSTGRESQL, SQL_OF_DROVER };

/* Comments of tables that drover load has created; the second while the key is still to be made. */
#define SQL_MARK "created by drover load"
#define SQL_KEY_FOLLOWS "drover load makes the primary key when all rows are written"

enum sql_create_flags {
	SQL_KEY_LATER = 1,     /* without the primary key */
	SQL_BY_MYSQL_PORT = 2, /* drover, which reads the statement as MySQL's if it can */
};

/* A table's or column's name in quotes. */
void sql_put_name(struct buf *b, enum sql_dialect d, const char *name);
/* "a, b" */
void sql_put_names(struct buf *b, enum sql_dialect d, const struct data_table *t,
		   const struct data_columns *columns);
/* " WHERE a = ? AND b = ?" for the key. PostgreSQL's parameters are numbered from `first`. */
void sql_put_where_key(struct buf *b, enum sql_dialect d, const struct data_table *t,
		       uint32_t first);
/* The columns that an update sets; returns their number. If none may change, the last one is set
 * to the value it has. ret_columns needs room for all columns. */
uint32_t sql_updated_columns(const struct data_table *t, uint32_t *ret_columns);
/* A text as a literal. MySQL: a session whose sql_mode lacks NO_BACKSLASH_ESCAPES. */
void sql_put_text(struct buf *b, enum sql_dialect d, const char *text);

/* The type that a column gets: "DECIMAL(12,3)". */
void sql_put_type(struct buf *b, enum sql_dialect d, const struct data_table *t, uint32_t column,
		  unsigned flags);
/* Whether a key, unique index or foreign key has the column. MySQL needs a length for it then. */
bool sql_is_in_key(const struct data_table *t, uint32_t column);
/* PostgreSQL: whether an ARRAY is JSONB, since lists inside of an array would all need the same
 * length. */
bool sql_list_is_json(const struct data_type *type);
/* "CREATE TABLE IF NOT EXISTS …". For PostgreSQL and SQLite, further statements make its indexes,
 * so the table must not exist. PostgreSQL's lacks the foreign keys to tables of higher rank. */
void sql_put_create(struct buf *b, enum sql_dialect d, const struct data_table *t, unsigned flags);
/* "FOREIGN KEY (a) REFERENCES …" */
void sql_put_foreign(struct buf *b, enum sql_dialect d, const struct data_table *t,
		     const struct data_foreign *f);
bool sql_has_unique_index(const struct data_table *t);
bool sql_has_constraints(const struct data_table *t); /* beside its primary key */

/* Checks the table against the dialect's limits, without asking the server. ERR_INVALID, ERR_LIMIT:
 * the text names the table, the column and the limit. */
int sql_check(enum sql_dialect d, const struct data_table *t, struct err *e);

#endif
