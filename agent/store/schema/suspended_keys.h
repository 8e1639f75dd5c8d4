/* Enforces suspended unique keys on the leader, in place of SQLite. A node suspends a key, so that
 * SQLite no longer enforces it, if stored rows are duplicates under its libraries (derived.h).
 *
 * The preupdate hook notes the inserted and updated rows of such a table, and after the statement
 * each is looked up. A row that was a duplicate before may still be updated. OR IGNORE and OR
 * REPLACE fail like a plain statement.
 *
 * Threads: the connection's.
 */
#ifndef DROVER_AGENT_STORE_SCHEMA_SUSPENDED_KEYS_H
#define DROVER_AGENT_STORE_SCHEMA_SUSPENDED_KEYS_H

#include "agent/store/sqlite/connection.h"

struct schema_table;

/* Prepares t->duplicates if the table has a suspended unique key. */
int duplicates_prepare(struct connection *c, struct schema_table *t, struct err *e);
/* Call it inside the hook, for an INSERT or UPDATE in a table that has that statement. `noted` is
 * zeroed at first, and must be freed before the table is. */
int duplicates_note(struct buf *noted, struct connection *c, struct schema_table *t, int op,
		    int64_t old_rowid, int64_t new_rowid, struct err *e);
/* Frees `noted`. ERR_SQL: one of its rows has the key of another row. */
int duplicates_check(struct buf *noted, struct connection *c, struct err *e);

/* Appends a query for each unique key of a definition, which lists the values that occur twice. */
void duplicates_put_listing(sqlite3_str *sql, const char *table, struct slice declared);

#endif
