#include "agent/store/functions/packed.h"

#include "agent/store/functions/argument.h"
#include "common/mysql/packed_rows.h"
#include "common/proto/value.h"

#include <stdlib.h>

/* The hidden columns, which come before those of the values. */
enum { BLOB, WIDTH, ARGUMENTS };

struct packed_cursor {
	sqlite3_vtab_cursor base;
	sqlite3_value *blob; /* a copy, into which `rest` and `row` point */
	struct rd rest;
	int64_t width, number;
	bool at_end;
	struct value row[PACKED_ROWS_WIDTH_MAX];
};

static int table_connect(sqlite3 *db, void *ctx, int argc, const char *const *argv,
			 sqlite3_vtab **ret_table, char **ret_error)
{
	sqlite3_str *definition = sqlite3_str_new(db);

	(void)ctx, (void)argc, (void)argv, (void)ret_error;
	sqlite3_str_appendall(definition, "CREATE TABLE x(` blob` HIDDEN,` width` HIDDEN");
	for (int i = 0; i < PACKED_ROWS_WIDTH_MAX; i++)
		sqlite3_str_appendf(definition, ",` %d`", i);
	sqlite3_str_appendall(definition, ")");
	char *sql = sqlite3_str_finish(definition);
	int rc = sql ? sqlite3_declare_vtab(db, sql) : SQLITE_NOMEM;

	sqlite3_free(sql);
	if (rc != SQLITE_OK)
		return rc;
	sqlite3_vtab_config(db, SQLITE_VTAB_DIRECTONLY);
	*ret_table = calloc(1, sizeof **ret_table);
	return *ret_table ? SQLITE_OK : SQLITE_NOMEM;
}

static int table_disconnect(sqlite3_vtab *table)
{
	free(table);
	return SQLITE_OK;
}

static int table_plan(sqlite3_vtab *table, sqlite3_index_info *plan)
{
	bool given[ARGUMENTS] = {false};

	(void)table;
	for (int i = 0; i < plan->nConstraint; i++) {
		const struct sqlite3_index_constraint *c = &plan->aConstraint[i];
		if (!c->usable || c->op != SQLITE_INDEX_CONSTRAINT_EQ || c->iColumn < 0 ||
		    c->iColumn >= ARGUMENTS || given[c->iColumn])
			continue;
		given[c->iColumn] = true;
		plan->aConstraintUsage[i].argvIndex = c->iColumn + 1;
		plan->aConstraintUsage[i].omit = true;
	}
	plan->estimatedCost = 1;
	return given[BLOB] && given[WIDTH] ? SQLITE_OK : SQLITE_CONSTRAINT;
}

static int cursor_open(sqlite3_vtab *table, sqlite3_vtab_cursor **ret_cursor)
{
	(void)table;
	*ret_cursor = calloc(1, sizeof(struct packed_cursor));
	return *ret_cursor ? SQLITE_OK : SQLITE_NOMEM;
}

static int cursor_close(sqlite3_vtab_cursor *base)
{
	sqlite3_value_free(((struct packed_cursor *)base)->blob);
	free(base);
	return SQLITE_OK;
}

static int malformed(sqlite3_vtab *table)
{
	sqlite3_free(table->zErrMsg);
	table->zErrMsg = sqlite3_mprintf("the packed rows are malformed");
	return SQLITE_ERROR;
}

static int cursor_next(sqlite3_vtab_cursor *base)
{
	struct packed_cursor *c = (struct packed_cursor *)base;

	c->number++;
	c->at_end = !rd_left(&c->rest);
	for (int i = 0; i < c->width && !c->at_end; i++)
		c->row[i] = value_get(&c->rest);
	return rd_ok(&c->rest) ? SQLITE_OK : malformed(base->pVtab);
}

static int cursor_begin(sqlite3_vtab_cursor *base, int plan, const char *plan_text, int n,
			sqlite3_value **arguments)
{
	struct packed_cursor *c = (struct packed_cursor *)base;

	(void)plan, (void)plan_text, (void)n;
	c->number = 0;
	c->width = sqlite3_value_int64(arguments[WIDTH]);
	if (c->width < 1 || c->width > PACKED_ROWS_WIDTH_MAX ||
	    sqlite3_value_type(arguments[BLOB]) != SQLITE_BLOB ||
	    !sqlite3_value_bytes(arguments[BLOB]))
		return malformed(base->pVtab);
	sqlite3_value_free(c->blob);
	c->blob = sqlite3_value_dup(arguments[BLOB]);
	const void *bytes = c->blob ? sqlite3_value_blob(c->blob) : NULL;

	if (!bytes)
		return SQLITE_NOMEM;
	c->rest = rd_of(slice_of(bytes, (size_t)sqlite3_value_bytes(c->blob)));
	return cursor_next(base);
}

static int cursor_is_at_end(sqlite3_vtab_cursor *base)
{
	return ((struct packed_cursor *)base)->at_end;
}

static int cursor_column(sqlite3_vtab_cursor *base, sqlite3_context *result, int column)
{
	const struct packed_cursor *c = (struct packed_cursor *)base;

	if (column >= ARGUMENTS && column - ARGUMENTS < c->width)
		result_value(result, &c->row[column - ARGUMENTS]);
	return SQLITE_OK;
}

static int cursor_rowid(sqlite3_vtab_cursor *base, sqlite3_int64 *ret_rowid)
{
	*ret_rowid = ((struct packed_cursor *)base)->number;
	return SQLITE_OK;
}

int packed_register(sqlite3 *db, struct err *e)
{
	static const sqlite3_module module = {.xConnect = table_connect,
					      .xBestIndex = table_plan,
					      .xDisconnect = table_disconnect,
					      .xOpen = cursor_open,
					      .xClose = cursor_close,
					      .xFilter = cursor_begin,
					      .xNext = cursor_next,
					      .xEof = cursor_is_at_end,
					      .xColumn = cursor_column,
					      .xRowid = cursor_rowid};

	if (sqlite3_create_module(db, PACKED_ROWS_TABLE, &module, NULL))
		return err_set(e, ERR_NOMEM, "no memory for SQL functions");
	return 0;
}
