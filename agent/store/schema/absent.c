#include "agent/store/schema/absent.h"

#include <pthread.h>
#include <stddef.h>

static pthread_once_t once = PTHREAD_ONCE_INIT;
static const sqlite3_value *absent;

struct seen_rows {
	unsigned rows;
	sqlite3_value *second[3]; /* of each row */
};

static void look(void *ctx, sqlite3 *db, int op, const char *schema, const char *table,
		 sqlite3_int64 before, sqlite3_int64 after)
{
	struct seen_rows *s = ctx;

	(void)op, (void)schema, (void)table, (void)before, (void)after;
	if (s->rows < 3 && sqlite3_preupdate_new(db, 1, &s->second[s->rows]) == SQLITE_OK)
		s->rows++;
}

/* Copies two rows that lack the column, and one that holds NULL. */
static void find_out(void)
{
	struct seen_rows s = {0};
	sqlite3 *db = NULL;

	if (sqlite3_open_v2(":memory:", &db, SQLITE_OPEN_READWRITE | SQLITE_OPEN_CREATE, NULL) ==
		    SQLITE_OK &&
	    sqlite3_exec(db,
			 "CREATE TABLE older(a);"
			 "INSERT INTO older VALUES(1), (2);"
			 "ALTER TABLE older ADD COLUMN b DEFAULT 5;"
			 "CREATE TABLE copy(a, b DEFAULT 5)",
			 NULL, NULL, NULL) == SQLITE_OK) {
		sqlite3_preupdate_hook(db, look, &s);
		sqlite3_exec(db,
			     "INSERT INTO copy SELECT * FROM older;"
			     "INSERT INTO copy VALUES(3, NULL)",
			     NULL, NULL, NULL);
	}
	if (s.rows == 3 && s.second[0] == s.second[1] && s.second[0] != s.second[2])
		absent = s.second[0];
	sqlite3_close(db);
}

int absent_value(const sqlite3_value **ret_value, struct err *e)
{
	pthread_once(&once, find_out);
	if (!absent)
		return err_set(e, ERR_UNSUPPORTED,
			       "SQLite %s does not show which columns a stored row lacks: use the "
			       "version that drover was built for",
			       sqlite3_libversion());
	*ret_value = absent;
	return 0;
}

bool absent_is(const sqlite3_value *v)
{
	return v == absent;
}

/* SQLite applies the column's affinity to the default, so it is asked with a row that lacks it. */
sqlite3_value *absent_default(const char *declaration)
{
	char *sql = sqlite3_mprintf(
		"CREATE TABLE t(a); INSERT INTO t VALUES(1); ALTER TABLE t ADD b %s", declaration);
	sqlite3_value *value = NULL;
	sqlite3_stmt *stmt = NULL;
	sqlite3 *db = NULL;

	if (sql && sqlite3_open(":memory:", &db) == SQLITE_OK &&
	    sqlite3_exec(db, sql, NULL, NULL, NULL) == SQLITE_OK &&
	    sqlite3_prepare_v2(db, "SELECT b FROM t", -1, &stmt, NULL) == SQLITE_OK &&
	    sqlite3_step(stmt) == SQLITE_ROW)
		value = sqlite3_value_dup(sqlite3_column_value(stmt, 0));
	sqlite3_finalize(stmt);
	sqlite3_close(db);
	sqlite3_free(sql);
	return value;
}
