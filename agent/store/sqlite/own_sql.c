#include "agent/store/sqlite/own_sql.h"

#include <assert.h>
#include <stdarg.h>

static int no_memory(struct err *e)
{
	return err_set(e, ERR_NOMEM, "no memory for a statement");
}

static int prepare(struct connection *c, char *take_sql, sqlite3_stmt **ret_stmt, struct err *e)
{
	int code = take_sql ? connection_prepare(c, take_sql, ret_stmt, e) : no_memory(e);

	sqlite3_free(take_sql);
	return code;
}

int own_sql_run(struct connection *c, struct err *e, const char *format, ...)
{
	va_list ap;

	va_start(ap, format);
	char *sql = sqlite3_vmprintf(format, ap);
	va_end(ap);
	int code = sql ? connection_exec(c, sql, e) : no_memory(e);
	sqlite3_free(sql);
	return code;
}

int own_sql_int(struct connection *c, int64_t *ret_value, struct err *e, const char *format, ...)
{
	va_list ap;

	va_start(ap, format);
	char *sql = sqlite3_vmprintf(format, ap);
	va_end(ap);
	int code = sql ? connection_int(c, sql, 0, ret_value, e) : no_memory(e);
	sqlite3_free(sql);
	return code;
}

int own_sql_string(struct connection *c, char **ret_text, struct err *e, const char *format, ...)
{
	sqlite3_stmt *stmt = NULL;
	va_list ap;

	va_start(ap, format);
	int code = prepare(c, sqlite3_vmprintf(format, ap), &stmt, e);
	va_end(ap);
	if (!code)
		code = own_sql_step(c, stmt, e);
	bool found = code == 1 && sqlite3_column_type(stmt, 0) != SQLITE_NULL;
	*ret_text = found ? own_sql_text(stmt, 0) : NULL;
	sqlite3_finalize(stmt);
	if (found && !*ret_text)
		return no_memory(e);
	return code < 0 ? code : 0;
}

int own_sql_prepare(struct connection *c, sqlite3_stmt **ret_stmt, struct err *e,
		    const char *format, ...)
{
	va_list ap;

	va_start(ap, format);
	int code = prepare(c, sqlite3_vmprintf(format, ap), ret_stmt, e);
	va_end(ap);
	return code;
}

int own_sql_prepare_built(struct connection *c, sqlite3_str *take_sql, sqlite3_stmt **ret_stmt,
			  struct err *e)
{
	return prepare(c, sqlite3_str_finish(take_sql), ret_stmt, e);
}

int own_sql_kept(struct connection *c, const char *literal, sqlite3_stmt **ret_stmt, struct err *e)
{
	size_t i = 0;

	while (i < CONNECTION_KEPT_MAX && c->kept[i].sql && c->kept[i].sql != literal)
		i++;
	assert(i < CONNECTION_KEPT_MAX);
	int code = c->kept[i].sql ? 0 : connection_prepare(c, literal, &c->kept[i].stmt, e);
	if (code)
		return code;
	c->kept[i].sql = literal;
	*ret_stmt = c->kept[i].stmt;
	return 0;
}

int own_sql_run_kept(struct connection *c, const char *literal, const struct value *params,
		     struct err *e)
{
	sqlite3_stmt *stmt = NULL;
	int code = own_sql_kept(c, literal, &stmt, e);

	for (int i = 0; !code && params && i < sqlite3_bind_parameter_count(stmt); i++)
		if (connection_bind(stmt, i + 1, &params[i]) != SQLITE_OK)
			code = connection_error(c, e);
	return code ? code : connection_finish(c, stmt, e);
}

int own_sql_schema_version(struct connection *c, int64_t *ret_version, struct err *e)
{
	sqlite3_stmt *pragma = NULL;
	int code = own_sql_kept(c, "PRAGMA schema_version", &pragma, e);

	*ret_version = own_sql_next(c, pragma, &code, e) ? sqlite3_column_int64(pragma, 0) : 0;
	sqlite3_reset(pragma);
	return code;
}

int own_sql_describe(struct connection *c, const char *table, unsigned parts,
		     struct table_description *d, struct err *e)
{
	bool before = c->internal;

	c->internal = true;
	int rc = describe_table(c->db, table, parts, d);
	c->internal = before;
	if (rc == SQLITE_NOMEM)
		return err_set(e, ERR_NOMEM, "no memory to describe table %s", table);
	return rc ? connection_error(c, e) : 0;
}

int own_sql_step(struct connection *c, sqlite3_stmt *stmt, struct err *e)
{
	bool before = c->internal;

	c->internal = true;
	int rc = sqlite3_step(stmt);
	c->internal = before;
	return rc == SQLITE_ROW ? 1 : rc == SQLITE_DONE ? 0 : connection_error(c, e);
}

bool own_sql_next(struct connection *c, sqlite3_stmt *stmt, int *code, struct err *e)
{
	if (*code)
		return false;
	int got = own_sql_step(c, stmt, e);
	*code = got < 0 ? got : 0;
	return got == 1;
}

char *own_sql_text(sqlite3_stmt *row, int column)
{
	const unsigned char *text = sqlite3_column_text(row, column);

	return text ? sqlite3_mprintf("%s", text) : NULL;
}
