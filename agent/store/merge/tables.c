#include "agent/store/merge/tables.h"

#include "agent/store/namespace/state.h"
#include "agent/store/run/run.h"
#include "agent/store/sqlite/own_sql.h"
#include "common/proto/merge.h"

#define VERSIONS "`" MERGE_PREFIX "versions`"
#define QUEUES "`" MERGE_PREFIX "queues`"
#define POSITIONS "`" MERGE_POSITIONS "`"
#define TAINTS "`" MERGE_PREFIX "taints`"
#define CONFLICTS "`" MERGE_CONFLICTS "`"
#define SCHEMA_LOG "`" MERGE_SCHEMA_LOG "`"
#define POLICIES "`" MERGE_POLICIES "`"

/* A write at the cluster needs only the first table, the versions. */
static const struct table {
	const char *name;
	const char *statements[2];
} tables[] = {
	{MERGE_PREFIX "versions",
	 {"CREATE TABLE " VERSIONS "(tbl, key, col, at, time, queue, PRIMARY KEY(tbl, key, col)) "
	  "WITHOUT ROWID",
	  "CREATE INDEX `" MERGE_PREFIX "versions_at` ON " VERSIONS "(at)"}},
	{MERGE_PREFIX "queues",
	 {"CREATE TABLE " QUEUES "(queue INTEGER PRIMARY KEY, node, number, at)"}},
	{MERGE_PREFIX "taints",
	 {"CREATE TABLE " TAINTS "(node, name, key, queue, number, existence, conflict, "
	  "PRIMARY KEY(node, name, key)) WITHOUT ROWID"}},
	{MERGE_CONFLICTS,
	 {"CREATE TABLE " CONFLICTS "(line INTEGER PRIMARY KEY AUTOINCREMENT, id INTEGER, "
	  "time_us INTEGER, node TEXT, user TEXT, loser TEXT, reason TEXT, detail TEXT, "
	  "table_name TEXT, operation TEXT, base TEXT, offline TEXT, cluster TEXT, changes BLOB)",
	  "CREATE INDEX `conflict ids " MERGE_OWNER "` ON " CONFLICTS "(id)"}},
	{MERGE_POLICIES,
	 {"CREATE TABLE " POLICIES "(table_name TEXT COLLATE NOCASE, column_name TEXT COLLATE "
	  "NOCASE, policy TEXT, PRIMARY KEY(table_name, column_name))"}},
};

/* With ?2 NULL, of all users. */
#define OWN_CONFLICTS " FROM " CONFLICTS " WHERE id BETWEEN ?1 AND ?3 AND user = ifnull(?2, user)"

/* The HLC ?1, or max(at) + 1 if a restore has set the HLC back, so that `at` never decreases. */
#define NOT_EARLIER "iif(max(at) > ?1, max(at) + 1, ?1)"
/* The tables that have versions, with one search for each. */
#define VERSIONED                                                 \
	"WITH versioned(name) AS (SELECT min(tbl) FROM " VERSIONS \
	" UNION ALL SELECT (SELECT min(tbl) FROM " VERSIONS       \
	" WHERE tbl > name) FROM versioned WHERE name NOT NULL)"
/* The table name ?2 as the versions spell it; a statement may have used another case. */
#define AS_IN_VERSIONS \
	"ifnull((" VERSIONED " SELECT name FROM versioned WHERE name = ?2 COLLATE NOCASE), ?2)"

static const char *const texts[MERGE_SQL_N] = {
	[MERGE_VERSION_PUT] = "INSERT INTO " VERSIONS " VALUES(?1, ?2, ?3, ?4, ?5, ?6) ON CONFLICT "
			      "DO UPDATE SET at = ?4, time = ?5, queue = ?6",
	[MERGE_VERSIONS_GET] = "SELECT col, time, queue, at FROM " VERSIONS
			       " WHERE tbl = ?1 AND key = ?2 AND +at > ?3",
	[MERGE_VERSIONS_ADOPT] = "UPDATE " VERSIONS " SET queue = ?2 WHERE at = ?1",
	[MERGE_RECEIPT_PUT] =
		"INSERT INTO " MERGE_RECEIPTS " VALUES(?1, ?2, ?3, ?4) ON CONFLICT DO UPDATE SET "
		"sequence = ?2, at = ?3, inserted = ?4",
	[MERGE_RECEIPTS_EXPIRE] =
		"DELETE FROM " MERGE_RECEIPTS " WHERE client IN (SELECT client FROM " MERGE_RECEIPTS
		" WHERE at < ?1 LIMIT 2)",
	[MERGE_VERSIONS_EXPIRE] = "DELETE FROM " VERSIONS " WHERE (tbl, key, col) IN (SELECT tbl, "
				  "key, col FROM " VERSIONS " WHERE at < ?1 LIMIT ?2)",
	[MERGE_QUEUE_GET] = "SELECT number, at FROM " QUEUES " WHERE queue = ?1",
	[MERGE_QUEUE_PUT] = "INSERT INTO " QUEUES " VALUES(?1, ?2, ?3, ?4) ON CONFLICT DO UPDATE "
			    "SET number = ?3, at = ?4",
	/* A row that was adopted from QUEUES has the negated id. */
	[MERGE_POSITION_GET] = "SELECT max(last), at, (SELECT max(last) FROM " POSITIONS
			       " WHERE queue = ?1) FROM " POSITIONS " WHERE queue = -?1",
	[MERGE_POSITION_HAS] = "SELECT 1 FROM " POSITIONS
			       " WHERE queue = ?1 AND last BETWEEN ?2 AND ?2 + ?3 AND first <= ?2 "
			       "AND substr(sums, (?2 - first) * 8 + 1, 8) = ?4",
	[MERGE_POSITION_WRITER] = "SELECT writer FROM " POSITIONS
				  " WHERE queue = ?1 AND last BETWEEN ?2 AND ?2 + ?3 GROUP BY "
				  "writer HAVING max(last) = ?2 ORDER BY max(at) DESC",
	[MERGE_POSITION_PUT] = "INSERT INTO " POSITIONS " VALUES(?1, ?2, ?3, ?4, ?5, ?6)",
	[MERGE_POSITIONS_ADOPT] =
		"INSERT INTO " POSITIONS " SELECT -queue, 1, number, at, NULL, queue FROM " QUEUES,
	[MERGE_RESTORES_GET] = "SELECT restored_us, max(unknown_us) OVER () FROM `" MERGE_RESTORES
			       "` ORDER BY rowid DESC",
	[MERGE_TAINT_PUT] =
		"INSERT INTO " TAINTS " VALUES(?1, ?2, ?3, ?4, ?5, ?6, ?7) ON CONFLICT DO "
		"UPDATE SET queue = ?4, number = ?5, existence = ?6 OR (existence AND queue = "
		"?4), conflict = ?7",
	[MERGE_TAINT_GET] = "SELECT existence, conflict FROM " TAINTS " WHERE node = ?1 AND name = "
			    "?2 AND key = ?3 AND queue = ?4 AND number >= ?5",
	[MERGE_TAINTS_ANY] = "SELECT 1 FROM " TAINTS " WHERE node = ?1 AND queue = ?2 LIMIT 1",
	[MERGE_TAINTS_EXPIRE] =
		"DELETE FROM " TAINTS " WHERE (node, name, key) IN (SELECT node, "
		"name, key FROM " TAINTS " WHERE node = ?1 AND queue <> ?2 LIMIT ?3)",
	[MERGE_CONFLICT_PUT] = "INSERT INTO " CONFLICTS " VALUES(NULL, ?1, ?2, ?3, ?4, ?5, ?6, ?7, "
			       "?8, ?9, ?10, ?11, ?12, ?13)",
	[MERGE_CONFLICT_NEXT_ID] =
		"SELECT seq + 1 FROM sqlite_sequence WHERE name = '" MERGE_CONFLICTS "'",
	[MERGE_CONFLICTS_DELETE] = "DELETE" OWN_CONFLICTS,
	[MERGE_CONFLICTS_COUNT] = "SELECT count(DISTINCT id)" OWN_CONFLICTS,
	[MERGE_POLICIES_GET] =
		"SELECT column_name, policy FROM " POLICIES " WHERE table_name = ?1 ORDER BY 1",
	[MERGE_POLICY_PUT] = "REPLACE INTO " POLICIES " VALUES(?1, ?2, ?3)",
	[MERGE_POLICY_DELETE] =
		"DELETE FROM " POLICIES " WHERE table_name = ?1 AND column_name = ?2",
	[MERGE_POLICIES_VACATE] =
		"DELETE FROM " POLICIES " WHERE table_name = ?2 AND EXISTS(SELECT 1 FROM " POLICIES
		" WHERE table_name = ?1)",
	[MERGE_POLICIES_RENAME_TABLE] =
		"INSERT OR IGNORE INTO " POLICIES " SELECT ?2, column_name, "
		"policy FROM " POLICIES " WHERE table_name = ?1",
	/* A new name is a blob until all columns have theirs, since they may swap them. */
	[MERGE_POLICIES_RENAME_COLUMN] =
		"UPDATE OR REPLACE " POLICIES
		" SET column_name = CAST(?3 AS BLOB) WHERE table_name = ?1 AND column_name = ?2",
	[MERGE_POLICIES_UNMARK] =
		"UPDATE OR REPLACE " POLICIES " SET column_name = CAST(column_name AS TEXT) WHERE "
		"table_name = ?1 AND typeof(column_name) = 'blob'",
	[MERGE_POLICIES_EXPIRE] = "DELETE FROM " POLICIES " WHERE NOT EXISTS(SELECT 1 FROM "
				  "pragma_table_xinfo(table_name) WHERE column_name IN ('', name))",
	[MERGE_SCHEMA_LOG_PUT] = "INSERT INTO " SCHEMA_LOG " SELECT NULL, " NOT_EARLIER
				 ", " AS_IN_VERSIONS ", ?3 FROM " SCHEMA_LOG,
	[MERGE_SCHEMA_LOG_EXPIRE] =
		"DELETE FROM " SCHEMA_LOG " WHERE id <= (SELECT max(id) FROM " SCHEMA_LOG ") - ?1",
};

static_assert(MERGE_SQL_N <= MERGE_STATEMENTS_MAX, "a namespace has a place for each statement");

bool merge_tables_have(const struct namespace *ns, const char *table)
{
	return listing_find(&ns->schema.listing, LISTED_TABLE, table) != NULL;
}

static int define(struct run *run, const char *sql, struct err *e)
{
	struct capture *k = &run->ns->capture;
	enum capture_mode mode = k->mode;
	int code = run_write_ready(run, e);

	k->mode = CAPTURE_OFF;
	if (!code)
		code = connection_exec(run->c, sql, e);
	k->mode = mode;
	if (code)
		return code;
	capture_text(k, slice_str(sql));
	run_schema_changed(run, slice_str(sql));
	return schema_load(&run->ns->schema, e);
}

static int create_positions(struct run *run, struct err *e)
{
	struct capture *k = &run->ns->capture;
	enum capture_mode mode = k->mode;

	if (define(run,
		   "CREATE TABLE " POSITIONS "(queue INTEGER, first INTEGER, last INTEGER, at "
		   "INTEGER, sums BLOB, writer INTEGER)",
		   e) ||
	    define(run,
		   "CREATE INDEX `merged numbers " MERGE_OWNER "` ON " POSITIONS "(queue, last)",
		   e))
		return e->code;
	k->mode = CAPTURE_ROWS;
	int code = merge_sql_run(run->ns, MERGE_POSITIONS_ADOPT, NULL, NULL, e);
	k->mode = mode;
	return code;
}

int merge_tables_create(struct run *run, bool all, struct err *e)
{
	const struct table *end = all ? tables + sizeof tables / sizeof *tables : tables + 1;
	int code = schema_load(&run->ns->schema, e);

	for (const struct table *t = tables; t < end && !code; t++) {
		if (merge_tables_have(run->ns, t->name))
			continue;
		for (size_t i = 0; i < 2 && t->statements[i] && !code; i++)
			code = define(run, t->statements[i], e);
	}
	if (!code && all && run->ns->store->o.merge_format_2 &&
	    !merge_tables_have(run->ns, MERGE_POSITIONS))
		code = create_positions(run, e);
	return code;
}

int merge_tables_create_receipts(struct run *run, struct err *e)
{
	if (merge_tables_have(run->ns, MERGE_RECEIPTS))
		return 0;
	int code = define(run,
			  "CREATE TABLE `" MERGE_RECEIPTS
			  "`(client INTEGER PRIMARY KEY, sequence, at, inserted)",
			  e);
	return code ? code
		    : define(run, "CREATE INDEX `" MERGE_RECEIPTS "_at` ON " MERGE_RECEIPTS "(at)",
			     e);
}

int merge_tables_create_schema_log(struct run *run, struct err *e)
{
	return define(run,
		      "CREATE TABLE " SCHEMA_LOG
		      "(id INTEGER PRIMARY KEY, at INTEGER, table_name TEXT, change BLOB)",
		      e);
}

int merge_statement_run(struct connection *c, sqlite3_stmt *stmt, const struct value *params,
			int64_t *ret_row, struct err *e)
{
	int rc = SQLITE_OK;

	for (int i = 0; i < sqlite3_bind_parameter_count(stmt) && rc == SQLITE_OK; i++)
		rc = connection_bind(stmt, i + 1, &params[i]);
	int code = rc == SQLITE_OK ? own_sql_step(c, stmt, e) : connection_error(c, e);
	for (int i = 0; code == 1 && ret_row && i < sqlite3_column_count(stmt); i++)
		ret_row[i] = sqlite3_column_int64(stmt, i);
	sqlite3_reset(stmt);
	return code;
}

static int prepare(struct namespace *ns, enum merge_sql which, sqlite3_stmt **ret_stmt,
		   struct err *e)
{
	sqlite3_stmt **kept = &ns->merge_sql[which];
	int code = *kept ? 0 : connection_prepare(&ns->connection, texts[which], kept, e);

	*ret_stmt = *kept;
	return code;
}

int merge_sql_run(struct namespace *ns, enum merge_sql which, const struct value *params,
		  int64_t *ret_row, struct err *e)
{
	sqlite3_stmt *stmt;
	int code = prepare(ns, which, &stmt, e);

	return code ? code : merge_statement_run(&ns->connection, stmt, params, ret_row, e);
}

int merge_sql_rows(struct namespace *ns, enum merge_sql which, struct slice table,
		   sqlite3_stmt **ret_stmt, struct err *e)
{
	struct value name = value_text(table);
	int code = prepare(ns, which, ret_stmt, e);

	if (!code && connection_bind(*ret_stmt, 1, &name) != SQLITE_OK)
		code = connection_error(&ns->connection, e);
	return code;
}
