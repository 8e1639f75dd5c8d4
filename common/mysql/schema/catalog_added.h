/* Columns that SQLite's ALTER TABLE added to a table with a MySQL definition.
 *
 * That definition lists them as plain LONGTEXT (my_table_of_note). Their real type, default and
 * constraints exist only in SQLite's text, so whoever rewrites that text must copy them.
 *
 * Threads: pure.
 */
#ifndef DROVER_COMMON_MYSQL_SCHEMA_CATALOG_ADDED_H
#define DROVER_COMMON_MYSQL_SCHEMA_CATALOG_ADDED_H

#include "common/mysql/schema/catalog.h"

/* Sets my_column.sqlite of each such column, as a part of t->sql. */
void catalog_added_find(struct catalog_table *t);
/* Is the column defined like those stand-ins? */
bool catalog_added_is_plain(const struct my_column *c);
/* Does SQLite's text declare it with one of the usual numeric types? */
bool catalog_added_is_number(const struct my_column *c);

#endif
