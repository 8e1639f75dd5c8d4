/* Breaks a definition into facts that MySQL, MariaDB and drover spell alike, whether it was copied
 * or made by the same statements.
 *
 * There are none for what has no effect on rows and results, such as comments, engines, partitions
 * and counters, or for the names of checks and foreign keys, which each side generates differently.
 *
 * Threads: pure.
 */
#ifndef DROVER_CONSOLE_DATA_MIGRATE_COMPARE_FACTS_H
#define DROVER_CONSOLE_DATA_MIGRATE_COMPARE_FACTS_H

#include "common/mysql/schema/table.h"
#include "console/data/migrate/dictionary.h"

#include <jansson.h>

#define FACT_DEFINER "the definer"

/* An array, or NULL without memory. Each fact has a "name", such as "the column a", which need not
 * be unique, and a "text". Servers rewrite expressions and views. So these also have a "query", and
 * are equal if `server` rewrites the two queries to the same. */
json_t *compare_facts(const struct stored_object *o, const struct side *server);

/* Appends SQL without its comments, and with one spelling for names, strings and spaces. A query
 * that is `traced`, from the server's optimizer, also loses its aliases. */
void compare_put_tokens(struct slice sql, const char *sql_mode, const struct side *server,
			bool traced, struct buf *b);

/* false: drover does not understand it. */
bool compare_read_table(const struct stored_object *o, struct ast_memory *memory,
			struct my_table *ret_table);

#endif
