#include "agent/store/sqlite/integrity.h"

#include "agent/store/sqlite/layer.h"
#include "agent/store/sqlite/own_sql.h"
#include "common/sqlite/message.h"
#include "common/sqlite/sql_reads.h"

int integrity_check_table(struct connection *c, const char *database, const char *table,
			  struct err *e)
{
	sqlite3_stmt *stmt = NULL;
	sqlite3_file *file = NULL;
	uint64_t pages_before = layer_damaged_pages();
	int code =
		own_sql_prepare(c, &stmt, e, "PRAGMA \"%w\".integrity_check(%Q)", database, table);

	while (own_sql_next(c, stmt, &code, e)) {
		const char *line = (const char *)sqlite3_column_text(stmt, 0);
		struct slice what = line ? sqlite_message_damage(line) : (struct slice){0};
		if (what.n)
			code = err_because(e, ERR_CORRUPT, REASON_DAMAGED, table,
					   "SQLite finds the file inconsistent: %.*s", (int)what.n,
					   (const char *)what.p);
	}
	sqlite3_finalize(stmt);
	if (layer_damaged_pages() != pages_before) /* the check has met a damaged page */
		return layer_error(e);
	sqlite3_file_control(c->db, database, SQLITE_FCNTL_FILE_POINTER, &file);
	if (code == ERR_CORRUPT && file)
		layer_report(file, e);
	return code;
}

int integrity_check_file(struct connection *c, const char *skipped, struct err *e)
{
	sqlite3_stmt *tables = NULL;
	int code = own_sql_prepare(c, &tables, e,
				   "SELECT name FROM sqlite_schema WHERE type = 'table' AND "
				   "rootpage > 0 AND name NOT GLOB %Q || '*'",
				   skipped);

	while (own_sql_next(c, tables, &code, e))
		code = integrity_check_table(c, "main",
					     (const char *)sqlite3_column_text(tables, 0), e);
	sqlite3_finalize(tables);
	return code;
}

/* A virtual table `t` is stored in tables such as `t_data`. */
static int check_shadows(struct connection *c, const char *database, const char *table,
			 struct err *e)
{
	sqlite3_stmt *tables = NULL;
	int code =
		own_sql_prepare(c, &tables, e,
				"SELECT s.name FROM \"%w\".sqlite_schema v CROSS JOIN "
				"\"%w\".sqlite_schema s WHERE v.name = %Q AND v.rootpage = 0 AND "
				"s.type = 'table' AND instr(s.name, v.name || '_') = 1",
				database, database, table);

	while (own_sql_next(c, tables, &code, e))
		code = integrity_check_table(c, database,
					     (const char *)sqlite3_column_text(tables, 0), e);
	sqlite3_finalize(tables);
	return code;
}

static void check_table(sqlite3_context *context, int n, sqlite3_value **values)
{
	const char *database = (const char *)sqlite3_value_text(values[0]);
	const char *table = (const char *)sqlite3_value_text(values[1]);
	struct connection *c = sqlite3_user_data(context);
	struct err e;

	(void)n;
	if (!database || !table)
		return;
	sqlite3_db_release_memory(c->db); /* a cached page says nothing about the file */
	int code = integrity_check_table(c, database, table, &e);
	if (!code)
		code = check_shadows(c, database, table, &e);
	if (code == ERR_CORRUPT)
		sqlite3_result_text(context, e.text, -1, SQLITE_TRANSIENT);
	else if (code == ERR_TIMEOUT)
		sqlite3_result_error_code(context, SQLITE_INTERRUPT);
	else if (code)
		sqlite3_result_error(context, e.text, -1);
}

int integrity_register(struct connection *c, struct err *e)
{
	if (sqlite3_create_function(c->db, SQL_CHECK_TABLE, 2, SQLITE_UTF8 | SQLITE_DIRECTONLY, c,
				    check_table, NULL, NULL) != SQLITE_OK)
		return err_set(e, ERR_NOMEM, "no memory for SQL functions");
	return 0;
}
