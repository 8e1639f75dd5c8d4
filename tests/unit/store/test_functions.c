/* The store's SQL functions when a client calls them in ways that no statement of ours does. */
#include "agent/store/functions/collation.h"
#include "agent/store/functions/functions.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#define NAMES_MAX 512
#define ARGUMENTS_MAX 5
#define CALLS 60 /* of each function with so many arguments */

static const char *const odd[] = {
	"NULL",
	"''",
	"-1",
	"9223372036854775807",
	"1.5",
	"1e308",
	"x'ff00000000000000'",
	"'1234567890123456789012.5'",
	"'$'",
	"'ééé'",
	"'[1,{\"a\":2}]'",
	"'[[\"+\",\"$\",[\"j\"]]]'",
	"'2024-01-02'",
	"'t'",
	"'+'",
	"'decimal(99999,9999)'",
	"'HOUR_SECOND'",
	"-9223372036854775808",
	"64",
	"'time(99)'",
};

static int open_database(void **state)
{
	sqlite3 *db;

	if (sqlite3_open(":memory:", &db) || functions_register(db, NULL))
		return -1;
	sqlite3_limit(db, SQLITE_LIMIT_LENGTH, 1 << 20);
	*state = db;
	return sqlite3_exec(db, "CREATE TABLE t(t TEXT PRIMARY KEY)", NULL, NULL, NULL);
}

static int close_database(void **state)
{
	functions_end_spelling(*state);
	return sqlite3_close(*state);
}

static int run(sqlite3 *db, const char *sql)
{
	return sqlite3_exec(db, sql, NULL, NULL, NULL);
}

/* The calls are the same in each run. */
static void call_with_odd_values(sqlite3 *db, const char *name, int n)
{
	static unsigned next;
	char sql[1024];

	for (int i = 0; i < (n ? CALLS : 1); i++) {
		int at = snprintf(sql, sizeof sql, "SELECT %s(", name);
		for (int k = 0; k < n; k++) {
			next = next * 1103515245 + 12345;
			at += snprintf(sql + at, sizeof sql - (size_t)at, "%s%s", k ? "," : "",
				       odd[(next >> 16) % (sizeof odd / sizeof odd[0])]);
		}
		snprintf(sql + at, sizeof sql - (size_t)at, ")");
		int rc = run(db, sql);
		if (rc != SQLITE_OK && rc != SQLITE_ERROR && rc != SQLITE_TOOBIG)
			fail_msg("%s: %d %s", sql, rc, sqlite3_errmsg(db));
	}
}

static void any_arguments_get_an_answer(void **state)
{
	static struct {
		char name[64];
		int arguments;
	} all[NAMES_MAX];
	sqlite3 *db = *state;
	sqlite3_stmt *stmt;
	int n = 0;

	assert_int_equal(sqlite3_prepare_v2(db,
					    "SELECT DISTINCT name, narg FROM pragma_function_list "
					    "WHERE name LIKE 'my\\_%' ESCAPE '\\'",
					    -1, &stmt, NULL),
			 SQLITE_OK);
	for (; n < NAMES_MAX && sqlite3_step(stmt) == SQLITE_ROW; n++) {
		snprintf(all[n].name, sizeof all[n].name, "%s", sqlite3_column_text(stmt, 0));
		all[n].arguments = sqlite3_column_int(stmt, 1);
	}
	sqlite3_finalize(stmt);
	assert_in_range(n, 200, NAMES_MAX - 1);
	for (int i = 0; i < n; i++)
		for (int k = 0; k <= ARGUMENTS_MAX; k++)
			if (all[i].arguments < 0 || all[i].arguments == k)
				call_with_odd_values(db, all[i].name, k);
}

static void expect_error(sqlite3 *db, const char *sql, const char *error)
{
	assert_int_equal(run(db, sql), SQLITE_ERROR);
	assert_string_equal(sqlite3_errmsg(db), error);
}

static void too_few_arguments_are_refused(void **state)
{
	static const char *const calls[] = {"my_json_extract()", "my_json_extract('[]')",
					    "my_spelling('t','t',0)", "my_spellings()",
					    "my_total('+','')"};
	char sql[128];

	for (size_t i = 0; i < sizeof calls / sizeof calls[0]; i++) {
		snprintf(sql, sizeof sql, "SELECT %s", calls[i]);
		expect_error(*state, sql, "too few arguments to function");
	}
	expect_error(*state, "SELECT my_total('','',1,2)", "my_total has too few signs");
	expect_error(*state, "SELECT my_json_table('[1]','$','[1]')",
		     "invalid column list for my_json_table");
}

static void a_view_cannot_search_itself(void **state)
{
	assert_int_equal(run(*state, "CREATE VIEW v AS SELECT my_spelling('v','x',0,'\xc3\xa9') x"),
			 SQLITE_OK);
	expect_error(*state, "SELECT * FROM v", "unsafe use of my_spelling()");
	expect_error(*state, "SELECT my_spelling('v','x',0,'\xc3\xa9')",
		     "unsafe use of my_spelling()");
}

int main(void)
{
	static const struct CMUnitTest tests[] = {
		cmocka_unit_test(any_arguments_get_an_answer),
		cmocka_unit_test(too_few_arguments_are_refused),
		cmocka_unit_test(a_view_cannot_search_itself),
	};

	return cmocka_run_group_tests(tests, open_database, close_database);
}
