/* Finds the index or trigger that a statement in SQLite's SQL is about.
 *
 * Threads: pure.
 */
#ifndef DROVER_COMMON_SQL_OBJECT_H
#define DROVER_COMMON_SQL_OBJECT_H

#include "common/sql_token.h"

#define SQL_OBJECT_NAME_BYTES 512 /* for callers' buffers */

struct sql_object {
	bool trigger, creates;
	struct token name;
	size_t after; /* offset just past the name */
};

/* Is the statement that begins at `at` a CREATE or DROP of an index or trigger, REINDEX name, or
 * PRAGMA index_info(name)? */
bool sql_object_of(struct slice sql, size_t at, struct sql_object *ret_object);
/* Reads [IF [NOT] EXISTS] [schema.]name into `name` and `after`. */
bool sql_object_name(struct slice sql, size_t at, struct sql_object *o);
/* The table on which it is created, without quotes. false: none, or too long. */
bool sql_object_table(struct slice sql, const struct sql_object *o, char *ret_table, size_t size);

#endif
