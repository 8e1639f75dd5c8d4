/* Definitions for tables that have none of MySQL's: those made over HTTP, with drover sql, or by
 * releases that kept none. SQLite's schema gives their columns, keys, checks and foreign keys,
 * which are translated to MySQL's syntax here.
 *
 * They say what was declared, not what is stored: under SQLite's rules a DATETIME may hold any
 * text. So the columns are MY_FREE, except for an ENUM's, whose values a check enforces. Pure. */
#ifndef DROVER_COMMON_MYSQL_SCHEMA_CATALOG_OLDER_H
#define DROVER_COMMON_MYSQL_SCHEMA_CATALOG_OLDER_H

#include "common/mysql/schema/catalog.h"

/* Fills t->table and what belongs to it; t->table.name and t->sql are there. `rows`: the table's
 * own, n of them, as CATALOG_SQL returns them. ERR_NOMEM */
int catalog_older(struct catalog_table *t, struct rd rows, uint32_t n, struct ast_memory *memory,
		  struct err *e);
/* The name by which MySQL clients know an index of the table. */
struct slice catalog_older_key_name(const struct my_table *t, struct slice name);

#endif
