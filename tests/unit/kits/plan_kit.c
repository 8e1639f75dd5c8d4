#include "tests/unit/kits/plan_kit.h"

#include "agent/store/functions/collation.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>
#include <stdlib.h>

static const char *databases(void *ctx, size_t i)
{
	static const char *const names[] = {"main", "shop"};

	(void)ctx;
	return i < 2 ? names[i] : NULL;
}

int plan_kit_open(void **state)
{
	struct session *s = calloc(1, sizeof *s);

	variables_init(&s->variables);
	s->context = (struct plan_session){.database = "main",
					   .cipher = "",
					   .user = "me@localhost",
					   .connection = 7,
					   .last_id = 42,
					   .variables = &s->variables,
					   .databases = databases};
	*state = s;
	return sqlite3_open(":memory:", &s->db) || functions_register(s->db, NULL);
}

int plan_kit_close(void **state)
{
	struct session *s = *state;

	variables_done(&s->variables);
	catalog_free(s->catalog);
	functions_end_spelling(s->db);
	sqlite3_close(s->db);
	free(s);
	return 0;
}

void plan_kit_append_row(sqlite3_stmt *stmt, struct buf *ret_rows)
{
	for (int i = 0; i < sqlite3_column_count(stmt); i++) {
		const char *text = (const char *)sqlite3_column_text(stmt, i);
		buf_printf(ret_rows, "%s%s", i ? "," : "", text ? text : "NULL");
	}
	buf_append(ret_rows, ";", 1);
}

static struct value value_of(sqlite3_stmt *stmt, int i)
{
	switch (sqlite3_column_type(stmt, i)) {
	case SQLITE_INTEGER:
		return value_int(sqlite3_column_int64(stmt, i));
	case SQLITE_TEXT:
		return value_text(slice_str((const char *)sqlite3_column_text(stmt, i)));
	default:
		return value_null();
	}
}

const struct catalog *plan_kit_catalog(void *ctx, const char *database)
{
	struct session *s = ctx;
	struct sql_rows_writer w;
	sqlite3_stmt *stmt;
	struct buf rows;
	uint64_t n = 0;
	struct err e;

	if (s->known)
		return s->catalog;
	s->known = true;
	buf_init(&rows, 1 << 20);
	assert_int_equal(sqlite3_prepare_v2(s->db, CATALOG_SQL, -1, &stmt, NULL), SQLITE_OK);
	sql_rows_begin(&w, &rows, CATALOG_COLUMNS);
	for (int i = 0; i < CATALOG_COLUMNS; i++)
		sql_rows_column(&w, sqlite3_column_name(stmt, i), "");
	for (; sqlite3_step(stmt) == SQLITE_ROW; n++)
		for (int i = 0; i < CATALOG_COLUMNS; i++) {
			struct value v = value_of(stmt, i);
			value_put(&rows, &v);
		}
	sql_rows_end(&w, n, false);
	sqlite3_finalize(stmt);
	struct sql_answer answer = {.results_n = 1, .results = buf_slice(&rows)};
	catalog_free(s->catalog);
	s->catalog = NULL;
	if (catalog_new(&s->catalog, database, &answer, &e))
		fail_msg("%s", e.text);
	buf_done(&rows);
	return s->catalog;
}
