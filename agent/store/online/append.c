#include "agent/store/online/append.h"

#include "agent/store/sqlite/own_sql.h"
#include "common/clock.h"

#include <stdlib.h>

#define MODULE "drover_rows"
#define ROWS_PER_CLOCK 64

struct row_append {
	const struct row_source *source;
	uint64_t until_us, *count;
	struct value *row;
	int status; /* the source's last result */
	struct err err;
	bool paused;
};

/* SQLite frees a table at some later statement, so it cannot be a part of struct row_append. */
struct rows_table {
	sqlite3_vtab base;
	sqlite3_vtab_cursor cursor;
	struct row_append *append;
};

static struct row_append *append_of(sqlite3_vtab_cursor *cursor)
{
	return ((struct rows_table *)cursor->pVtab)->append;
}

static int on_connect(sqlite3 *db, void *append, int argc, const char *const *argv,
		      sqlite3_vtab **ret_table, char **ret_error)
{
	struct row_append *a = append;
	sqlite3_str *sql = sqlite3_str_new(NULL);

	(void)argc, (void)argv, (void)ret_error;
	for (uint32_t i = 0; i < a->source->values_n; i++)
		sqlite3_str_appendf(sql, "%sc%u", i ? "," : "CREATE TABLE x(", i);
	sqlite3_str_appendall(sql, ")");
	char *text = sqlite3_str_finish(sql);
	int rc = text ? sqlite3_declare_vtab(db, text) : SQLITE_NOMEM;
	sqlite3_free(text);
	if (rc != SQLITE_OK)
		return rc;
	struct rows_table *table = calloc(1, sizeof *table);
	if (!table)
		return SQLITE_NOMEM;
	table->append = a;
	*ret_table = &table->base;
	return SQLITE_OK;
}

static int on_disconnect(sqlite3_vtab *table)
{
	free(table);
	return SQLITE_OK;
}

static int on_best_index(sqlite3_vtab *table, sqlite3_index_info *info)
{
	(void)table, (void)info;
	return SQLITE_OK;
}

static int on_open(sqlite3_vtab *table, sqlite3_vtab_cursor **ret_cursor)
{
	*ret_cursor = &((struct rows_table *)table)->cursor;
	return SQLITE_OK;
}

static int on_close(sqlite3_vtab_cursor *cursor)
{
	(void)cursor;
	return SQLITE_OK;
}

static int on_filter(sqlite3_vtab_cursor *cursor, int plan, const char *plan_text, int argc,
		     sqlite3_value **argv)
{
	struct row_append *a = append_of(cursor);

	(void)plan, (void)plan_text, (void)argc, (void)argv;
	a->status = a->source->next(a->source, a->row, &a->err);
	return SQLITE_OK;
}

static int on_next(sqlite3_vtab_cursor *cursor)
{
	struct row_append *a = append_of(cursor);

	a->paused = ++*a->count % ROWS_PER_CLOCK == 0 && clock_mono_us() >= a->until_us;
	if (!a->paused)
		a->status = a->source->next(a->source, a->row, &a->err);
	return SQLITE_OK;
}

static int on_eof(sqlite3_vtab_cursor *cursor)
{
	const struct row_append *a = append_of(cursor);

	return a->paused || a->status != 1;
}

static int on_column(sqlite3_vtab_cursor *cursor, sqlite3_context *result, int column)
{
	const struct value *v = &append_of(cursor)->row[column];

	if (v->type == VALUE_INT)
		sqlite3_result_int64(result, v->i);
	else if (v->type == VALUE_REAL)
		sqlite3_result_double(result, v->r);
	else if (v->type == VALUE_TEXT)
		sqlite3_result_text(result, (const char *)v->s.p, (int)v->s.n, SQLITE_STATIC);
	else if (v->type == VALUE_BLOB)
		sqlite3_result_blob(result, v->s.p, (int)v->s.n, SQLITE_STATIC);
	else
		sqlite3_result_null(result);
	return SQLITE_OK;
}

static const sqlite3_module module = {
	.xConnect = on_connect,
	.xBestIndex = on_best_index,
	.xDisconnect = on_disconnect,
	.xOpen = on_open,
	.xClose = on_close,
	.xFilter = on_filter,
	.xNext = on_next,
	.xEof = on_eof,
	.xColumn = on_column,
};

int append_rows(struct connection *c, char *take_target, const struct row_source *source,
		uint64_t until_us, uint64_t *count, struct err *e)
{
	struct row_append a = {.source = source, .until_us = until_us, .count = count};
	int code;

	a.row = calloc(source->values_n, sizeof *a.row);
	if (!take_target || !a.row || sqlite3_create_module(c->db, MODULE, &module, &a))
		code = err_set(e, ERR_NOMEM, "no memory to copy rows");
	else /* OR FAIL overrides ON CONFLICT clauses, and needs no statement journal. */
		code = own_sql_run(c, e, "INSERT OR FAIL INTO %s SELECT * FROM " MODULE,
				   take_target);
	sqlite3_create_module(c->db, MODULE, NULL, NULL);
	sqlite3_free(take_target);
	free(a.row);
	if (a.status < 0) {
		*e = a.err;
		return a.status;
	}
	return code ? code : !a.paused;
}

static int next_of_query(const struct row_source *s, struct value *ret_row, struct err *e)
{
	int code = own_sql_step(s->ctx, s->select, e);

	for (uint32_t i = 0; code == 1 && i < s->values_n; i++)
		ret_row[i] = value_of_sqlite(sqlite3_column_value(s->select, (int)i));
	return code;
}

struct row_source append_source_of(struct connection *c, sqlite3_stmt *select)
{
	return (struct row_source){next_of_query, c, select,
				   (uint32_t)sqlite3_column_count(select)};
}
