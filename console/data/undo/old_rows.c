#include "console/data/undo/old_rows.h"

#include "console/cluster/control/cleanup.h"
#include "console/data/backup/db.h"
#include "console/data/repository/download.h"

#include <errno.h>
#include <limits.h>
#include <sys/stat.h>

/* A qualified name cannot be taken for a string if the column is missing. */
static void put_column(struct buf *sql, const struct undo_table *t, uint32_t column)
{
	buf_put_text(sql, "t.");
	db_quote(sql, t->columns[column].name);
}

static int prepare(sqlite3 *db, const struct undo_table *t, sqlite3_stmt **ret_stmt, struct err *e)
{
	struct buf sql;

	buf_init(&sql, SIZE_MAX);
	for (uint32_t i = 0; i < t->width; i++) {
		buf_put_text(&sql, i ? "," : "SELECT ");
		if (t->columns[i].kind == UNDO_COLUMN_GENERATED)
			buf_put_text(&sql, "NULL");
		else
			put_column(&sql, t, i);
	}
	buf_put_text(&sql, " FROM ");
	db_quote(&sql, t->name);
	buf_put_text(&sql, " t");
	for (uint32_t i = 0; !t->truncated && i < t->identity.n; i++) {
		buf_put_text(&sql, i ? " AND " : " WHERE ");
		put_column(&sql, t, t->identity.columns[i]);
		buf_put_text(&sql, "=?");
	}
	int rc = buf_ok(&sql) ? db_prepare(db, buf_str(&sql), ret_stmt, e)
			      : err_set(e, ERR_NOMEM, "no memory for a statement");
	buf_done(&sql);
	return rc;
}

static int store(struct undo *u, struct undo_row *row, sqlite3_stmt *stmt, struct err *e)
{
	struct undo_table *t = row->table;

	for (uint32_t i = 0; i < t->width; i++)
		t->old[i] = (struct undo_cell){t->columns[i].kind != UNDO_COLUMN_GENERATED,
					       db_column(stmt, (int)i)};
	row->old = undo_encode(&u->old, t, t->old);
	return undo_store(u, row, e);
}

static int complete(struct undo *u, struct undo_row *row, sqlite3_stmt *stmt, struct err *e)
{
	const struct undo_table *t = row->table;
	int rc = 0;

	undo_plan_cells(row);
	sqlite3_reset(stmt);
	for (uint32_t i = 0; i < t->identity.n && !rc; i++)
		rc = db_bind(stmt, (int)i + 1, &t->old[t->identity.columns[i]].value, e);
	if (!rc && (rc = db_step(stmt, e)) == 1)
		return store(u, row, stmt, e);
	return rc ? rc
		  : err_set(e, ERR_CORRUPT,
			    "the backup lacks a row of %s that the transaction has changed; run "
			    "'drover backup verify'",
			    t->name);
}

static int read_table(struct undo *u, sqlite3 *db, struct undo_table *t, struct err *e)
{
	struct undo_row row = {.table = t, .verb = UNDO_INSERT};
	sqlite3_stmt *stmt = NULL;
	int rc = prepare(db, t, &stmt, e);

	while (!rc && t->truncated && (rc = db_step(stmt, e)) == 1)
		rc = store(u, &row, stmt, e);
	while (!rc && !t->truncated &&
	       (rc = undo_plan_next(u->plan, UNDO_OPEN_STATES, &row, e)) == 1)
		rc = row.table == t && row.verb != UNDO_DELETE ? complete(u, &row, stmt, e) : 0;
	sqlite3_finalize(stmt);
	return rc;
}

static int download(struct undo *u, const char *dir, struct err *e)
{
	const struct download_options o = {
		.dir = dir,
		.until = {.seq = u->position.seq, .tx = u->position.tx, .before = true},
		.only = u->namespace,
		.namespace_id = u->namespace_id,
		.incarnation = u->log.nodes.incarnation,
		.quiet = true};

	if (mkdir(dir, 0700) < 0)
		return err_sys(e, ERR_IO, errno, "cannot create %s", dir);
	progress_end(&u->progress);
	int rc = download_run(u->cli, &o, e);
	if (rc == ERR_REFUSED)
		return err_wrap(e, "neither the log nor a continuous backup has the old values");
	return rc ? err_wrap(e, "cannot read the old values from the backup") : 0;
}

int old_rows_read(struct undo *u, struct err *e)
{
	char dir[PATH_MAX], path[PATH_MAX + SQL_NAMESPACE_MAX + 4];
	sqlite3 *db = NULL;

	snprintf(dir, sizeof dir, "%s/before", u->scratch);
	snprintf(path, sizeof path, "%s/%s.db", dir, u->namespace);
	int rc = download(u, dir, e);
	if (!rc && !(rc = db_open_read(path, &db, e)))
		rc = db_exec(db, "BEGIN", e);
	for (uint32_t i = 0; i < u->tables.n && !rc; i++)
		if (u->tables.all[i]->changed)
			rc = read_table(u, db, u->tables.all[i], e);
	sqlite3_close(db);
	cleanup_remove(dir);
	return rc;
}
