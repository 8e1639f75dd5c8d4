#include "console/data/backup/db.h"

#include "common/mysql/sqlite_collations.h"
#include "common/sqlite/message.h"
#include "common/sqlite/stored_schema.h"

#include <errno.h>
#include <unistd.h>

static int code_of(int sqlite)
{
	switch (sqlite & 0xff) {
	case SQLITE_NOMEM:
		return ERR_NOMEM;
	case SQLITE_FULL:
		return ERR_DISK_FULL;
	case SQLITE_CORRUPT:
	case SQLITE_NOTADB:
		return ERR_CORRUPT;
	case SQLITE_IOERR:
	case SQLITE_CANTOPEN:
	case SQLITE_READONLY:
	case SQLITE_PERM:
		return ERR_IO;
	case SQLITE_BUSY:
	case SQLITE_LOCKED:
		return ERR_BUSY;
	default:
		return ERR_SQL;
	}
}

int db_error(sqlite3 *db, struct err *e)
{
	const char *path = sqlite3_db_filename(db, "main");
	int code = sqlite3_errcode(db);

	if ((code & 0xff) == SQLITE_NOTADB)
		return err_set(e, ERR_CORRUPT, "%s is not a SQLite database", path ? path : "");
	return err_because(e, code_of(code), sqlite_message_reason(sqlite3_errmsg(db)), NULL,
			   "%s: %s", path ? path : "", sqlite3_errmsg(db));
}

int db_exec(sqlite3 *db, const char *sql, struct err *e)
{
	return sqlite3_exec(db, sql, NULL, NULL, NULL) == SQLITE_OK ? 0 : db_error(db, e);
}

int db_prepare(sqlite3 *db, const char *sql, sqlite3_stmt **ret_stmt, struct err *e)
{
	return sqlite3_prepare_v2(db, sql, -1, ret_stmt, NULL) == SQLITE_OK ? 0 : db_error(db, e);
}

int db_describe(sqlite3 *db, const char *table, unsigned parts, struct table_description *d,
		struct err *e)
{
	int rc = describe_table(db, table, parts, d);

	if (rc == SQLITE_NOMEM)
		return err_set(e, ERR_NOMEM, "no memory to describe table %s", table);
	return rc ? db_error(db, e) : 0;
}

int db_step(sqlite3_stmt *stmt, struct err *e)
{
	switch (sqlite3_step(stmt)) {
	case SQLITE_ROW:
		return 1;
	case SQLITE_DONE:
		return 0;
	default:
		return db_error(sqlite3_db_handle(stmt), e);
	}
}

int db_int(sqlite3 *db, const char *sql, int64_t *ret_number, struct err *e)
{
	sqlite3_stmt *stmt = NULL;
	int rc = db_prepare(db, sql, &stmt, e);

	if (!rc)
		rc = db_step(stmt, e);
	if (rc == 1) {
		*ret_number = sqlite3_column_int64(stmt, 0);
		rc = 0;
	}
	sqlite3_finalize(stmt);
	return rc;
}

int db_execf(sqlite3 *db, struct err *e, const char *format, ...)
{
	va_list ap;

	va_start(ap, format);
	char *sql = sqlite3_vmprintf(format, ap);
	va_end(ap);
	int rc = sql ? db_exec(db, sql, e) : err_set(e, ERR_NOMEM, "no memory for a statement");
	sqlite3_free(sql);
	return rc;
}

int db_intf(sqlite3 *db, int64_t *ret_number, struct err *e, const char *format, ...)
{
	va_list ap;

	va_start(ap, format);
	char *sql = sqlite3_vmprintf(format, ap);
	va_end(ap);
	int rc = sql ? db_int(db, sql, ret_number, e)
		     : err_set(e, ERR_NOMEM, "no memory for a statement");
	sqlite3_free(sql);
	return rc;
}

struct value db_column(sqlite3_stmt *stmt, int column)
{
	const void *p;

	switch (sqlite3_column_type(stmt, column)) {
	case SQLITE_INTEGER:
		return value_int(sqlite3_column_int64(stmt, column));
	case SQLITE_FLOAT:
		return value_real(sqlite3_column_double(stmt, column));
	case SQLITE_TEXT:
		p = sqlite3_column_text(stmt, column);
		return value_text(slice_of(p, (size_t)sqlite3_column_bytes(stmt, column)));
	case SQLITE_BLOB:
		p = sqlite3_column_blob(stmt, column);
		return value_blob(slice_of(p, (size_t)sqlite3_column_bytes(stmt, column)));
	default:
		return value_null();
	}
}

int db_bind(sqlite3_stmt *stmt, int at, const struct value *v, struct err *e)
{
	/* A NULL pointer would bind NULL instead of an empty text or blob. */
	const void *p = v->type >= VALUE_TEXT && v->s.p ? v->s.p : (const void *)"";
	int rc = SQLITE_OK;

	switch (v->type) {
	case VALUE_NULL:
		rc = sqlite3_bind_null(stmt, at);
		break;
	case VALUE_INT:
		rc = sqlite3_bind_int64(stmt, at, v->i);
		break;
	case VALUE_REAL:
		rc = sqlite3_bind_double(stmt, at, v->r);
		break;
	case VALUE_TEXT:
		rc = sqlite3_bind_text64(stmt, at, p, v->s.n, SQLITE_TRANSIENT, SQLITE_UTF8);
		break;
	case VALUE_BLOB:
		rc = sqlite3_bind_blob64(stmt, at, p, v->s.n, SQLITE_TRANSIENT);
		break;
	}
	return rc == SQLITE_OK ? 0 : db_error(sqlite3_db_handle(stmt), e);
}

void db_quote(struct buf *b, const char *name)
{
	buf_put_quoted(b, '"', slice_str(name));
}

static int open_at(const char *name, int flags, sqlite3 **ret_db, struct err *e)
{
	sqlite3 *db = NULL;
	int rc = 0;
	int64_t version;

	if (sqlite3_open_v2(name, &db, flags, NULL) != SQLITE_OK)
		rc = db ? db_error(db, e) : err_set(e, ERR_NOMEM, "no memory to open %s", name);
	if (!rc)
		rc = sqlite_collations_register(db, e);
	if (!rc) {
		sqlite3_extended_result_codes(db, 1);
		sqlite3_busy_timeout(db, 5000);
		rc = db_int(db, "SELECT count(*) FROM sqlite_schema", &version, e);
	}
	if (rc == ERR_CORRUPT && e && (rc = stored_schema_explain(db, e)) == ERR_UNSUPPORTED)
		err_wrap(e, "%s", sqlite3_db_filename(db, "main"));
	if (rc)
		sqlite3_close(db);
	else
		*ret_db = db;
	return rc;
}

/* Appends "file:" and the path, with the characters that are special in a URI written as %XX. */
static void put_uri(struct buf *b, const char *path)
{
	buf_printf(b, "file:");
	for (; *path; path++) {
		if (*path == '?' || *path == '#' || *path == '%')
			buf_printf(b, "%%%02x", (unsigned char)*path);
		else
			buf_append(b, path, 1);
	}
	buf_printf(b, "?immutable=1");
}

int db_open_read(const char *path, sqlite3 **ret_db, struct err *e)
{
	struct buf uri;
	int rc;

	if (access(path, R_OK) != 0)
		return err_sys(e, errno == ENOENT ? ERR_NOT_FOUND : ERR_IO, errno, "%s", path);
	rc = open_at(path, SQLITE_OPEN_READONLY, ret_db, e);
	if (rc != ERR_IO)
		return rc;
	/* SQLite creates additional files beside one in WAL mode, which is impossible in a
	 * read-only directory. */
	buf_init(&uri, 65536);
	put_uri(&uri, path);
	rc = open_at(buf_str(&uri), SQLITE_OPEN_READONLY | SQLITE_OPEN_URI, ret_db, e);
	buf_done(&uri);
	return rc;
}

int db_open_write(const char *path, sqlite3 **ret_db, struct err *e)
{
	return open_at(path, SQLITE_OPEN_READWRITE, ret_db, e);
}
