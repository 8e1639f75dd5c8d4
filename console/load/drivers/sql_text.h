/* Names, texts and definitions of tables as SQL, for each kind of database.
 *
 * Only the primary key becomes a constraint: tables are filled by many workers in any order, so
 * that foreign keys could not be kept, and unique values are a matter of the data.
 *
 * Threads: pure.
 */
#ifndef DROVER_CONSOLE_LOAD_DRIVERS_SQL_TEXT_H
#define DROVER_CONSOLE_LOAD_DRIVERS_SQL_TEXT_H

#include "console/load/datagen/schema.h"

enum sql_dialect { SQL_OF_MYSQL, SQL_OF_POSTGRESQL, SQL_OF_DROVER };

/* A table's or column's name in quotes. */
void sql_put_name(struct buf *b, enum sql_dialect d, const char *name);
/* A text as a literal. MySQL: a session whose sql_mode lacks NO_BACKSLASH_ESCAPES. */
void sql_put_text(struct buf *b, enum sql_dialect d, const char *text);

/* The type that a column gets: "DECIMAL(12,3)". */
void sql_put_type(struct buf *b, enum sql_dialect d, const struct data_table *t, uint32_t column);
/* PostgreSQL: whether an ARRAY is JSONB, since lists inside of an array would all need the same
 * length. */
bool sql_list_is_json(const struct data_type *type);
/* "CREATE TABLE IF NOT EXISTS …", with its primary key if `keyed`. */
void sql_put_create(struct buf *b, enum sql_dialect d, const struct data_table *t, bool keyed);

/* Whether such a table can exist, as far as the server need not be asked. ERR_INVALID, ERR_LIMIT:
 * the text names the table, the column and the limit. */
int sql_check(enum sql_dialect d, const struct data_table *t, struct err *e);

#endif
