/* The check of a statement in SQLite's SQL for a user who has grants on single tables.
 *
 * If the privileges on the namespace are enough (sqlite/needs.h), nothing more is checked.
 * Otherwise the same privileges are required table by table. A view needs SELECT on itself, and its
 * definer, or else the caller, needs SELECT on what it reads.
 *
 * Whatever cannot be attributed to tables needs the privilege on the namespace: creating triggers,
 * virtual tables and foreign keys, EXPLAIN, sqlite_schema, and most pragmas.
 *
 * Threads: the connection's.
 */
#ifndef DROVER_AGENT_STORE_SCHEMA_TABLE_NEEDS_H
#define DROVER_AGENT_STORE_SCHEMA_TABLE_NEEDS_H

#include "agent/store/base/request.h"
#include "agent/store/sqlite/connection.h"

/* Call it in the transaction in which the statement will run. ERR_AUTH: a privilege is missing.
 * ERR_LIMIT: its views are too deeply nested or too many. */
int table_needs_check(struct connection *c, struct statement *st, const struct store_request *r,
		      struct err *e);

#endif
