#include "console/data/backup/integrity.h"

#include "common/mysql/marks.h"
#include "common/sqlite/message.h"
#include "common/sqlite/sql_derived.h"
#include "console/data/backup/local_agent.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#define ROW_BYTES_MAX (4u << 20)

static int ask_agent(const char *path, const char *sql, struct buf *row, struct err *e)
{
	const struct local_agent_options o = {.path = path};
	struct local_agent *agent = NULL;
	struct rd values;
	int rc = local_agent_start(&agent, &o, e);

	if (!rc)
		rc = local_agent_query(agent, sql, &values, e);
	if (!rc)
		buf_append(row, values.p, rd_left(&values));
	else if (e)
		err_wrap(e, "cannot check %s, whose schema calls functions that SQLite lacks",
			 path);
	local_agent_free(agent);
	return rc;
}

/* Appends the encoded values of the first row, if there is one. */
static int first_row(sqlite3 *db, const char *sql, struct buf *row, struct err *e)
{
	sqlite3_stmt *stmt = NULL;
	struct err why = {0};
	int rc = db_prepare(db, sql, &stmt, &why);

	if (!rc)
		rc = db_step(stmt, &why);
	for (int i = 0; rc == 1 && i < sqlite3_column_count(stmt); i++) {
		struct value v = db_column(stmt, i);
		value_put(row, &v);
	}
	bool needs_agent =
		rc == ERR_SQL && sqlite_message_reason(sqlite3_errmsg(db)) == REASON_NO_FUNCTION;
	sqlite3_finalize(stmt);
	if (needs_agent)
		rc = ask_agent(sqlite3_db_filename(db, "main"), sql, row, &why);
	if (rc >= 0 && !buf_ok(row))
		rc = err_set(&why, ERR_NOMEM, "no memory for the result of %s", sql);
	if (rc < 0 && e)
		*e = why;
	return rc < 0 ? rc : 0;
}

static struct slice next_text(struct rd *rd)
{
	struct value v = value_get(rd);

	return v.type == VALUE_TEXT ? v.s : slice_str("");
}

/* Appends ",('index NAME ')" for each index whose entries may depend on SQLite's version. */
static int put_derived(sqlite3 *db, struct buf *sql, struct err *e)
{
	sqlite3_stmt *stmt = NULL;
	int rc = db_prepare(
		db,
		"SELECT 'index ' || name || ' ', tbl_name, sql FROM sqlite_schema s WHERE type = "
		"'index' AND (sql NOT NULL OR EXISTS(SELECT 1 FROM pragma_index_info(s.name) i, "
		"pragma_table_xinfo(s.tbl_name) c WHERE i.cid = c.cid AND c.hidden = 2))",
		&stmt, e);

	while (rc >= 0 && (rc = db_step(stmt, e)) == 1) {
		const char *table = (const char *)sqlite3_column_text(stmt, 1);
		const char *text = (const char *)sqlite3_column_text(stmt, 2);
		if (text && !sql_derived_index_depends(db, table, slice_str(text)))
			continue;
		buf_put_text(sql, ",(");
		buf_put_quoted(sql, '\'', db_column(stmt, 0).s);
		buf_put_text(sql, ")");
	}
	sqlite3_finalize(stmt);
	return rc;
}

static int first_finding(sqlite3 *db, const char *pragma, struct buf *row, struct err *e)
{
	struct buf sql;

	buf_init(&sql, ROW_BYTES_MAX);
	buf_printf(&sql, "WITH r(f) AS (SELECT * FROM pragma_%s), derived(name) AS (VALUES(NULL)",
		   pragma);
	size_t none = sql.len;
	int rc = put_derived(db, &sql, e);
	bool any = sql.len > none;
	buf_put_text(&sql,
		     ") SELECT f FROM r WHERE f <> 'ok' AND f NOT GLOB 'CHECK constraint failed "
		     "in *' AND f NOT GLOB '[a-zA-Z]* value in *' AND NOT EXISTS(SELECT 1 FROM "
		     "derived WHERE instr(f || ' ', name))");
	if (!rc && !buf_ok(&sql))
		rc = err_set(e, ERR_NOMEM, "no memory to check the file");
	if (!rc)
		rc = first_row(db, buf_str(&sql), row, e);
	buf_done(&sql);
	/* This library cannot compute an index for some row. The quick check does not try. */
	if (rc == ERR_SQL && any && strcmp(pragma, "quick_check") != 0)
		return first_finding(db, "quick_check", row, e);
	return rc;
}

int integrity_check(sqlite3 *db, const char *pragma, const char *what, struct err *e)
{
	struct buf row;

	buf_init(&row, ROW_BYTES_MAX);
	int rc = first_finding(db, pragma, &row, e);
	struct rd rd = rd_of(buf_slice(&row));
	struct slice finding = next_text(&rd);
	if (!rc && row.len)
		rc = err_set(e, ERR_CORRUPT, "%s: %.*s", what,
			     finding.n < 300 ? (int)finding.n : 300, (const char *)finding.p);
	buf_done(&row);
	return rc;
}

/* One row for each column of each foreign key whose parent has a collated index, in order, with
 * the column's collation there. */
#define COLLATED_KEYS                                                                             \
	"SELECT * FROM (SELECT *, count(coll) OVER k AS collated, count(*) OVER k AS n FROM "     \
	"(SELECT m.name, f.id, f.seq, f.\"table\", f.\"from\", f.\"to\", (SELECT x.coll FROM "    \
	"pragma_index_list(f.\"table\") l, pragma_index_xinfo(l.name) x WHERE l.\"unique\" AND "  \
	"NOT l.partial AND x.name = f.\"to\" COLLATE NOCASE AND upper(x.coll) NOT IN ('BINARY', " \
	"'NOCASE', 'RTRIM') AND l.name GLOB '*" MARK_COLLATED "') AS coll FROM sqlite_schema m, " \
	"pragma_foreign_key_list(m.name) f WHERE m.type = 'table' AND NOT (SELECT wr FROM "       \
	"pragma_table_list(m.name))) WINDOW k AS (PARTITION BY "                                  \
	"name, id)) WHERE collated ORDER BY name, id, seq"

/* Appends a query for foreign key violations. SQLite's check uses the declared collation, which is
 * stricter than MySQL's, so the query omits rows that have a parent under MySQL's collation. */
static int put_orphans(sqlite3 *db, sqlite3_str *sql, struct err *e)
{
	sqlite3_stmt *keys = NULL;
	int rc = db_prepare(db, COLLATED_KEYS, &keys, e);

	sqlite3_str_appendall(sql,
			      "SELECT * FROM pragma_foreign_key_check v WHERE CASE WHEN 0 THEN 0");
	while (rc >= 0 && (rc = db_step(keys, e)) == 1) {
		const unsigned char *child = sqlite3_column_text(keys, 0);
		const unsigned char *collation = sqlite3_column_text(keys, 6);
		int place = sqlite3_column_int(keys, 2);
		if (place == 0)
			sqlite3_str_appendf(
				sql,
				" WHEN v.\"table\" = %Q AND v.fkid = %d THEN NOT EXISTS(SELECT 1 "
				"FROM "
				"\"%w\" c CROSS JOIN \"%w\" p WHERE c._rowid_ = v.rowid",
				child, sqlite3_column_int(keys, 1), child,
				sqlite3_column_text(keys, 3));
		sqlite3_str_appendf(sql, " AND p.\"%w\"", sqlite3_column_text(keys, 5));
		if (collation)
			sqlite3_str_appendf(sql, " COLLATE \"%w\"", collation);
		sqlite3_str_appendf(sql, " = +c.\"%w\"%s", sqlite3_column_text(keys, 4),
				    place + 1 == sqlite3_column_int(keys, 8) ? ")" : "");
	}
	sqlite3_finalize(keys);
	sqlite3_str_appendall(sql, " ELSE 1 END");
	return rc == 0 && sqlite3_str_errcode(sql)
		       ? err_set(e, ERR_NOMEM, "no memory to check foreign keys")
		       : rc;
}

int integrity_check_references(sqlite3 *db, struct err *e)
{
	struct buf row;

	buf_init(&row, ROW_BYTES_MAX);
	int rc = first_row(db, "PRAGMA foreign_key_check", &row, e);
	if (!rc && row.len) {
		sqlite3_str *sql = sqlite3_str_new(NULL);
		buf_clear(&row);
		rc = put_orphans(db, sql, e);
		if (!rc)
			rc = first_row(db, sqlite3_str_value(sql), &row, e);
		sqlite3_free(sqlite3_str_finish(sql));
	}
	if (rc == ERR_SQL && e->detail.reason == REASON_FOREIGN_KEY_MISMATCH)
		rc = e->code = ERR_REFUSED;
	if (!rc && row.len) {
		struct rd rd = rd_of(buf_slice(&row));
		struct slice child = next_text(&rd);
		struct value rowid = value_get(&rd);
		struct slice parent = next_text(&rd);
		rc = err_set(e, ERR_REFUSED,
			     "table %.*s: row %" PRId64 " refers to a missing row of %.*s ('PRAGMA "
			     "foreign_key_check' lists all violations)",
			     (int)child.n, (const char *)child.p,
			     rowid.type == VALUE_INT ? rowid.i : 0, (int)parent.n,
			     (const char *)parent.p);
	}
	buf_done(&row);
	return rc;
}
