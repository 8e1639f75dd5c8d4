#include "console/data/backup/stamp.h"

#include "common/proto/object_id.h"

#include <stdio.h>
#include <string.h>

static void take_text(sqlite3_stmt *stmt, int column, char *ret_text, size_t size)
{
	const char *text = (const char *)sqlite3_column_text(stmt, column);

	snprintf(ret_text, size, "%s", text ? text : "");
}

/* Backups of releases before 0.3.0 lack these columns. */
static void take_newer(sqlite3_stmt *stmt, struct stamp *s)
{
	for (int i = 7; i < sqlite3_column_count(stmt); i++) {
		const char *name = sqlite3_column_name(stmt, i);
		if (name && strcmp(name, "incarnation") == 0)
			s->incarnation = (uint64_t)sqlite3_column_int64(stmt, i);
		else if (name && strcmp(name, "options") == 0 && sqlite3_column_text(stmt, i))
			s->options =
				namespace_options_read((const char *)sqlite3_column_text(stmt, i));
	}
}

int stamp_read(sqlite3 *db, struct stamp *ret_stamp, bool *ret_there, struct err *e)
{
	sqlite3_stmt *stmt = NULL;
	struct stamp s = {0};
	int64_t there = 0;
	int rc = db_int(db,
			"SELECT count(*) FROM sqlite_schema WHERE type = 'table'"
			" AND name = 'drover_backup'",
			&there, e);

	*ret_there = false;
	if (rc || !there)
		return rc;
	rc = db_prepare(
		db,
		"SELECT cluster_id, namespace, namespace_id, group_id, seq, term, made_at, *"
		" FROM drover_backup",
		&stmt, e);
	if (!rc)
		rc = db_step(stmt, e);
	if (rc == 1) {
		take_text(stmt, 0, s.cluster_id, sizeof s.cluster_id);
		take_text(stmt, 1, s.namespace, sizeof s.namespace);
		s.namespace_id = (uint64_t)sqlite3_column_int64(stmt, 2);
		s.group = (uint32_t)sqlite3_column_int64(stmt, 3);
		s.seq = (uint64_t)sqlite3_column_int64(stmt, 4);
		s.term = (uint64_t)sqlite3_column_int64(stmt, 5);
		take_text(stmt, 6, s.made_at, sizeof s.made_at);
		take_newer(stmt, &s);
		*ret_there = true;
		*ret_stamp = s;
		rc = 0;
	}
	sqlite3_finalize(stmt);
	return rc;
}

static int bind_all(sqlite3_stmt *stmt, const struct stamp *s, struct err *e)
{
	const struct namespace_options_text options = namespace_options_text(&s->options);
	const struct value values[] = {
		value_text(slice_str(s->cluster_id)),
		value_text(slice_str(s->namespace)),
		value_int((int64_t)s->namespace_id),
		value_int(s->group),
		value_int((int64_t)s->seq),
		value_int((int64_t)s->term),
		value_text(slice_str(s->made_at)),
		s->incarnation ? value_int((int64_t)s->incarnation) : value_null(),
		value_text(slice_str(options.text)),
	};
	int rc = 0;

	for (int i = 0; i < 9 && !rc; i++)
		rc = db_bind(stmt, i + 1, &values[i], e);
	return rc;
}

int stamp_write(sqlite3 *db, const struct stamp *s, struct err *e)
{
	sqlite3_stmt *stmt = NULL;
	int rc = db_exec(db,
			 "CREATE TABLE drover_backup(cluster_id TEXT, namespace TEXT,"
			 " namespace_id INTEGER, group_id INTEGER, seq INTEGER, term INTEGER,"
			 " made_at TEXT, incarnation INTEGER, options TEXT)",
			 e);

	if (!rc)
		rc = db_prepare(db, "INSERT INTO drover_backup VALUES(?,?,?,?,?,?,?,?,?)", &stmt,
				e);
	if (!rc)
		rc = bind_all(stmt, s, e);
	if (!rc)
		rc = db_step(stmt, e);
	sqlite3_finalize(stmt);
	return rc;
}

static bool has_column(sqlite3 *db, const char *table, const char *column)
{
	return sqlite3_table_column_metadata(db, NULL, table, column, NULL, NULL, NULL, NULL,
					     NULL) == SQLITE_OK;
}

int stamp_write_ids(sqlite3 *db, struct err *e)
{
	if (!has_column(db, "drover_meta", "hlc"))
		return 0;
	return db_exec(db,
		       "ALTER TABLE drover_backup ADD COLUMN object_ids TEXT;"
		       "UPDATE drover_backup SET object_ids = (" OBJECT_IDS_QUERY ")",
		       e);
}

int stamp_read_ids(sqlite3 *db, json_t **ret_ids, struct err *e)
{
	sqlite3_stmt *stmt = NULL;

	if (!has_column(db, "drover_backup", "object_ids"))
		return 0;
	int rc = db_prepare(db, "SELECT object_ids FROM drover_backup WHERE object_ids NOTNULL",
			    &stmt, e);
	if (!rc && (rc = db_step(stmt, e)) == 1)
		*ret_ids = json_loads((const char *)sqlite3_column_text(stmt, 0), 0, NULL);
	sqlite3_finalize(stmt);
	return rc < 0 ? rc : 0;
}
