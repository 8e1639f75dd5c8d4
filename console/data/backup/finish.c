#include "console/data/backup/finish.h"

#include "common/disk.h"
#include "console/data/backup/integrity.h"

#include <libgen.h>
#include <stdlib.h>
#include <string.h>

/* Collects the names first, because a table cannot be dropped while the names are being read. */
static int drop_own(sqlite3 *db, struct err *e)
{
	sqlite3_stmt *stmt = NULL;
	struct buf sql;
	int rc = db_prepare(db,
			    "SELECT name FROM sqlite_schema WHERE type = 'table'"
			    " AND name LIKE 'drover\\_%' ESCAPE '\\' AND name <> 'drover_backup'",
			    &stmt, e),
	    more;

	buf_init(&sql, 1u << 20);
	while (!rc && (more = db_step(stmt, e)) != 0) {
		if (more < 0) {
			rc = more;
			break;
		}
		buf_printf(&sql, "DROP TABLE ");
		db_quote(&sql, (const char *)sqlite3_column_text(stmt, 0));
		buf_printf(&sql, ";");
	}
	sqlite3_finalize(stmt);
	if (!rc && !buf_ok(&sql))
		rc = err_set(e, ERR_NOMEM, "no memory to finish the backup");
	if (!rc)
		rc = db_exec(db, buf_str(&sql), e);
	buf_done(&sql);
	return rc;
}

int finish_file(const char *path, const struct stamp *stamp, bool check, struct err *e)
{
	sqlite3 *db = NULL;
	int rc = db_open_write(path, &db, e);

	/* secure_delete: the content of drover's tables (clients' last answers) must not stay in
	 * free pages. */
	if (!rc)
		rc = db_exec(db,
			     "PRAGMA journal_mode = DELETE; PRAGMA secure_delete = ON;"
			     "PRAGMA foreign_keys = OFF; BEGIN; DROP TABLE IF EXISTS drover_backup",
			     e);
	if (!rc && (stamp_write(db, stamp, e) || stamp_write_ids(db, e) || drop_own(db, e)))
		rc = e->code;
	if (!rc)
		rc = db_exec(db, "COMMIT", e);
	if (!rc && check)
		rc = integrity_check(db, "integrity_check",
				     "the namespace's data is damaged on that node; take the "
				     "backup from another node",
				     e);
	if (sqlite3_close(db) != SQLITE_OK && !rc)
		rc = err_set(e, ERR_IO, "cannot close %s", path);
	return rc;
}

int finish_rename(const char *from, const char *to, struct err *e)
{
	const struct disk *d = disk_real();
	char *copy = strdup(to);
	int rc = copy ? disk_sync_file(d, from, e) : err_set(e, ERR_NOMEM, "no memory for a name");

	if (!rc)
		rc = d->rename(d->ctx, from, to, e);
	if (!rc)
		rc = d->sync_dir(d->ctx, dirname(copy), e);
	free(copy);
	return rc;
}
