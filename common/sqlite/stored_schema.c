#include "common/sqlite/stored_schema.h"

#include "common/sqlite/dialect.h"

typedef int scan_text(struct slice sql, sqlite_need_found *found, void *ctx, struct err *e);

static int scan_all(sqlite3 *db, scan_text *scan, sqlite_need_found *found, void *ctx,
		    struct err *e)
{
	sqlite3_stmt *stmt = NULL;
	int code = 0, rc = sqlite3_prepare_v2(
			      db, "SELECT type, name, sql FROM sqlite_schema WHERE sql NOT NULL",
			      -1, &stmt, NULL);

	while (!code && stmt && (rc = sqlite3_step(stmt)) == SQLITE_ROW) {
		const char *sql = (const char *)sqlite3_column_text(stmt, 2);
		code = sql ? scan(slice_str(sql), found, ctx, e)
			   : err_set(e, ERR_NOMEM, "no memory for its definition");
		if (code)
			err_wrap(e, "%s %.64s", sqlite3_column_text(stmt, 0),
				 sqlite3_column_text(stmt, 1));
	}
	if (!code && rc != SQLITE_DONE)
		code = err_set(e, rc == SQLITE_NOMEM ? ERR_NOMEM : ERR_IO,
			       "cannot read the schema: %s", sqlite3_errmsg(db));
	sqlite3_finalize(stmt);
	return code;
}

int stored_schema_scan(sqlite3 *db, sqlite_need_found *found, void *ctx, struct err *e)
{
	return scan_all(db, dialect_scan, found, ctx, e);
}

static int check_syntax(void *ctx, const struct sqlite_need *need, struct err *e)
{
	return need->lack == SQLITE_LACK_SYNTAX ? sqlite_need_check_own(ctx, need, e) : 0;
}

int stored_schema_explain(sqlite3 *db, struct err *e)
{
	struct err why;

	/* In this mode SQLite skips the definitions that it cannot parse. */
	sqlite3_db_config(db, SQLITE_DBCONFIG_DEFENSIVE, 0, NULL);
	sqlite3_db_config(db, SQLITE_DBCONFIG_WRITABLE_SCHEMA, 1, NULL);
	if (stored_schema_scan(db, check_syntax, NULL, &why) == ERR_UNSUPPORTED ||
	    stored_schema_check(db, &why) == ERR_UNSUPPORTED)
		*e = why;
	else if (stored_schema_scan(db, sqlite_need_check_own, NULL, &why) == ERR_UNSUPPORTED)
		err_wrap(e, "%s", why.text);
	sqlite3_db_config(db, SQLITE_DBCONFIG_WRITABLE_SCHEMA, 0, NULL);
	return e->code;
}

static int check_function(void *ctx, const struct sqlite_need *need, struct err *e)
{
	return need->lack == SQLITE_LACK_FUNCTION ? sqlite_need_check_own(ctx, need, e) : 0;
}

/* Checks only what a write needs: virtual tables, and the functions in indexes and generated
 * columns. Other parts may name unknown functions, as this library's own CREATE would allow. */
static int scan_written(struct slice sql, sqlite_need_found *found, void *ctx, struct err *e)
{
	struct slice part;
	int code = 0;

	if (slice_begins(sql, "CREATE VIRTUAL"))
		return dialect_scan(sql, found, ctx, e);
	/* Include each part's opening parenthesis, so that a leading name( is seen as a call. */
	for (size_t at = 0; !code && dialect_next_evaluated(sql, &at, &part);)
		code = dialect_scan(slice_of(part.p - 1, part.n + 1), check_function, ctx, e);
	return code;
}

int stored_schema_check(sqlite3 *db, struct err *e)
{
	return scan_all(db, scan_written, sqlite_need_check_own, NULL, e);
}
