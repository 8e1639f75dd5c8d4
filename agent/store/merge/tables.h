/* The tables that a namespace has for offline writes, and the writer's statements on them.
 *
 *   versions   when each column, or row, was last written (versions.h)
 *   receipts   what the last write of each client of a replica has inserted (executed.h)
 *   positions  the transactions that were merged (positions.h)
 *   queues     the older format of positions: only the last merged number of each queue
 *   taints     the rows of transactions that conflicted, to find those that depend on them
 *   conflicts  the losing side of each conflict (conflicts.h)
 *   policies   by table and column
 *   schema log renamed, dropped and converted columns, and renamed tables (schema_log.h)
 *
 * They are created when first needed. Their rows are captured and replicated like any others.
 *
 * Threads: the store's.
 */
#ifndef DROVER_AGENT_STORE_MERGE_TABLES_H
#define DROVER_AGENT_STORE_MERGE_TABLES_H

#include "agent/store/sqlite/connection.h"

#define MERGE_LIFETIME_US (30 * 86400 * 1000000ull) /* of versions */
#define MERGE_RECEIPTS MERGE_PREFIX "receipts"

struct namespace;
struct run;

/* tables.c has their parameters and results. */
enum merge_sql {
	MERGE_VERSION_PUT,
	MERGE_VERSIONS_GET,
	MERGE_VERSIONS_EXPIRE,
	MERGE_VERSIONS_ADOPT,
	MERGE_RECEIPT_PUT,
	MERGE_RECEIPTS_EXPIRE,
	MERGE_QUEUE_GET,
	MERGE_QUEUE_PUT,
	MERGE_POSITION_GET,
	MERGE_POSITION_HAS,
	MERGE_POSITION_WRITER,
	MERGE_POSITION_PUT,
	MERGE_POSITIONS_ADOPT,
	MERGE_RESTORES_GET,
	MERGE_TAINT_PUT,
	MERGE_TAINT_GET,
	MERGE_TAINTS_ANY,
	MERGE_TAINTS_EXPIRE,
	MERGE_CONFLICT_PUT,
	MERGE_CONFLICT_NEXT_ID,
	MERGE_CONFLICTS_DELETE,
	MERGE_CONFLICTS_COUNT,
	MERGE_POLICIES_GET,
	MERGE_POLICY_PUT,
	MERGE_POLICY_DELETE,
	MERGE_POLICIES_VACATE,
	MERGE_POLICIES_RENAME_TABLE,
	MERGE_POLICIES_RENAME_COLUMN,
	MERGE_POLICIES_UNMARK,
	MERGE_POLICIES_EXPIRE,
	MERGE_SCHEMA_LOG_PUT,
	MERGE_SCHEMA_LOG_EXPIRE,
	MERGE_SQL_N
};

/* The schema must be loaded. */
bool merge_tables_have(const struct namespace *ns, const char *table);
/* Creates those that are missing, as part of the request: the versions, or `all`. */
int merge_tables_create(struct run *run, bool all, struct err *e);
int merge_tables_create_receipts(struct run *run, struct err *e);
int merge_tables_create_schema_log(struct run *run, struct err *e);

/* Runs a statement with as many of `params` as it has. Returns 1 if it has a row, whose integers
 * are then in ret_row, or 0. */
int merge_sql_run(struct namespace *ns, enum merge_sql which, const struct value *params,
		  int64_t *ret_row, struct err *e);
/* Binds a table's name to a query. The caller steps through its rows, and then resets it. */
int merge_sql_rows(struct namespace *ns, enum merge_sql which, struct slice table,
		   sqlite3_stmt **ret_stmt, struct err *e);
/* As merge_sql_run(), for any statement. */
int merge_statement_run(struct connection *c, sqlite3_stmt *stmt, const struct value *params,
			int64_t *ret_row, struct err *e);

#endif
