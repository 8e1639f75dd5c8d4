/* Linked into droverd-counting, for tests/e2e/mysql/compilations.t. Logs one line for each
 * statement that SQLite compiles, also when it does so by itself because the statement has expired.
 */
#include <sqlite3.h>
#include <stdio.h>

typeof(sqlite3_prepare_v2) __real_sqlite3_prepare_v2, __wrap_sqlite3_prepare_v2;
typeof(sqlite3_prepare_v3) __real_sqlite3_prepare_v3, __wrap_sqlite3_prepare_v3;
typeof(sqlite3_exec) __real_sqlite3_exec, __wrap_sqlite3_exec;
typeof(sqlite3_step) __real_sqlite3_step, __wrap_sqlite3_step;

static void report(const char *sql, int n)
{
	fprintf(stderr, "compiled: %.*s\n", n < 0 || n > 400 ? 400 : n, sql);
}

int __wrap_sqlite3_prepare_v2(sqlite3 *db, const char *sql, int n, sqlite3_stmt **ret_stmt,
			      const char **ret_tail)
{
	report(sql, n);
	return __real_sqlite3_prepare_v2(db, sql, n, ret_stmt, ret_tail);
}

int __wrap_sqlite3_prepare_v3(sqlite3 *db, const char *sql, int n, unsigned flags,
			      sqlite3_stmt **ret_stmt, const char **ret_tail)
{
	report(sql, n);
	return __real_sqlite3_prepare_v3(db, sql, n, flags, ret_stmt, ret_tail);
}

int __wrap_sqlite3_exec(sqlite3 *db, const char *sql, sqlite3_callback row, void *ctx,
			char **ret_error)
{
	report(sql, -1);
	return __real_sqlite3_exec(db, sql, row, ctx, ret_error);
}

int __wrap_sqlite3_step(sqlite3_stmt *stmt)
{
	int before = sqlite3_stmt_status(stmt, SQLITE_STMTSTATUS_REPREPARE, 0);
	int rc = __real_sqlite3_step(stmt);

	if (sqlite3_stmt_status(stmt, SQLITE_STMTSTATUS_REPREPARE, 0) != before)
		report(sqlite3_sql(stmt), -1);
	return rc;
}
