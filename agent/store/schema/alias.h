/* Applies an ALTER TABLE that adds a column named rowid, oid or _rowid_, or renames one so.
 *
 * The newest versions of SQLite refuse that, although they read such tables. An older leader
 * accepts it, and logs and backups may hold it. So the statement runs with another name, which is
 * then replaced in the definitions.
 *
 * Threads: the connection's, inside a transaction that is rolled back after an error.
 */
#ifndef DROVER_AGENT_STORE_SCHEMA_ALIAS_H
#define DROVER_AGENT_STORE_SCHEMA_ALIAS_H

#include "agent/store/sqlite/connection.h"

/* Returns the name within the text, without quotes; an empty slice for any other statement. */
struct slice alias_find(struct slice text);
int alias_apply(struct connection *c, struct slice text, struct slice name, struct err *e);

#endif
