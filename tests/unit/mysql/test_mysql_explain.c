/* SQLite's plan in the columns of MySQL's EXPLAIN. */
#include "agent/mysql/session/explain.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>
#include <stdio.h>
#include <string.h>

/* table, type and key of the row that a step becomes. */
static const char *row_of(const char *detail)
{
	static char text[256];
	struct value number = value_int(0), step = value_text(slice_str(detail));
	struct sql_result r = {.kind = SQL_ROWS, .columns_n = 4, .rows_n = 1};
	struct buf from, to;

	buf_init(&from, 4096);
	buf_init(&to, 4096);
	for (int i = 0; i < 3; i++)
		value_put(&from, &number);
	value_put(&from, &step);
	r.values = rd_of(buf_slice(&from));
	explain_rows(&r, false, &to);
	assert_int_equal(r.columns_n, 10);
	text[0] = 0;
	for (uint32_t i = 0; i < r.columns_n; i++) {
		struct value v = value_get(&r.values);
		size_t n = strlen(text);
		if (i == 2 || i == 3 || i == 5)
			snprintf(text + n, sizeof text - n, "%.*s|",
				 v.type == VALUE_TEXT ? (int)v.s.n : 1,
				 v.type == VALUE_TEXT ? (const char *)v.s.p : "-");
		if (i == 9)
			assert_true(slice_eq(v.s, slice_str(detail)));
	}
	assert_true(rd_ok(&r.values) && r.values.p == r.values.end);
	buf_done(&from);
	buf_done(&to);
	return text;
}

static void steps_have_their_table_and_key(void **state)
{
	static const char *const steps[][2] = {
		{"SCAN t", "t|ALL|-|"},
		{"SCAN t USING COVERING INDEX t.by_name", "t|index|by_name|"},
		{"SEARCH t USING INDEX t.by_name (name=?)", "t|ref|by_name|"},
		{"SEARCH t USING INDEX t.by_name (name=? AND at>?)", "t|range|by_name|"},
		{"SEARCH t USING INTEGER PRIMARY KEY (rowid=?)", "t|eq_ref|PRIMARY|"},
		{"SEARCH t USING INTEGER PRIMARY KEY (rowid>?)", "t|range|PRIMARY|"},
		{"SCAN CONSTANT ROW", "-|-|-|"},
		{"USE TEMP B-TREE FOR ORDER BY", "-|-|-|"},
	};

	(void)state;
	for (size_t i = 0; i < sizeof steps / sizeof steps[0]; i++)
		assert_string_equal(row_of(steps[i][0]), steps[i][1]);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(steps_have_their_table_and_key),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
