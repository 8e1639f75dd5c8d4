#include "console/backup/integrity.h"

#include "console/backup/local_agent.h"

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
	bool needs_agent = rc == ERR_SQL && (strstr(sqlite3_errmsg(db), "unknown function") ||
					     strstr(sqlite3_errmsg(db), "no such function"));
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

int integrity_check(sqlite3 *db, const char *pragma, const char *what, struct err *e)
{
	struct buf row;
	char sql[300];

	snprintf(sql, sizeof sql,
		 "WITH r(f) AS (SELECT * FROM pragma_%s) SELECT f FROM r WHERE f <> 'ok' AND f NOT "
		 "GLOB 'CHECK constraint failed in *' AND f NOT GLOB '[a-zA-Z]* value in *'",
		 pragma);
	buf_init(&row, ROW_BYTES_MAX);
	int rc = first_row(db, sql, &row, e);
	struct rd rd = rd_of(buf_slice(&row));
	struct slice finding = next_text(&rd);
	if (!rc && row.len)
		rc = err_set(e, ERR_CORRUPT, "%s: %.*s", what,
			     finding.n < 300 ? (int)finding.n : 300, (const char *)finding.p);
	buf_done(&row);
	return rc;
}

int integrity_check_references(sqlite3 *db, struct err *e)
{
	struct buf row;

	buf_init(&row, ROW_BYTES_MAX);
	int rc = first_row(db, "PRAGMA foreign_key_check", &row, e);
	if (rc == ERR_SQL && strstr(e->text, "foreign key mismatch"))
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
