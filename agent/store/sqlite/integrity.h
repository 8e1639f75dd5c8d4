/* SQLite's integrity check of a table and its indexes, limited to what a failing disk can cause.
 *
 * Reading the pages also checks their checksums. Violated constraints are not damage, and virtual
 * tables are checked only as the tables that store them. A finding is reported to the layer's
 * observer (layer.h), like a damaged page.
 *
 * The SQL function drover_check_table(database, table) returns the first finding as text, or NULL.
 * It counts against its statement's time limit. Only CHECK TABLE may call it (agent/sql/private.h).
 *
 * Threads: the connection's.
 */
#ifndef DROVER_AGENT_STORE_SQLITE_INTEGRITY_H
#define DROVER_AGENT_STORE_SQLITE_INTEGRITY_H

#include "agent/store/sqlite/connection.h"

/* A finding is ERR_CORRUPT with REASON_DAMAGED. */
int integrity_check_table(struct connection *c, const char *database, const char *table,
			  struct err *e);
/* All tables of the main database, except those whose names begin with `skipped`. */
int integrity_check_file(struct connection *c, const char *skipped, struct err *e);

int integrity_register(struct connection *c, struct err *e);

#endif
