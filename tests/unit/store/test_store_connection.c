/* The errors of the store's SQLite connections. */
#include "agent/store/sqlite/connection.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

static void fail_to_read(sqlite3_context *context, int n, sqlite3_value **values)
{
	(void)n, (void)values;
	sqlite3_result_error_code(context, SQLITE_IOERR_READ);
}

/* Like a read in the preupdate hook, whose error cannot be returned to SQLite. */
static void read_inside(sqlite3_context *context, int n, sqlite3_value **values)
{
	struct err e;

	(void)n, (void)values;
	assert_int_equal(
		connection_exec(sqlite3_user_data(context), "SELECT fail_to_read() FROM t", &e),
		ERR_IO);
}

static void an_aborted_statement_has_the_error_of_the_one_inside_it(void **state)
{
	const struct connection_options o = {
		.path = ":memory:", .existing = true, .statements_max = 8};
	struct connection c;
	struct err e;

	(void)state;
	assert_int_equal(connection_open(&c, &o, &e), 0);
	sqlite3_create_function(c.db, "fail_to_read", 0, SQLITE_UTF8, NULL, fail_to_read, NULL,
				NULL);
	sqlite3_create_function(c.db, "read_inside", 0, SQLITE_UTF8, &c, read_inside, NULL, NULL);
	assert_int_equal(connection_exec(&c, "CREATE TABLE t(a); INSERT INTO t VALUES(1), (2)", &e),
			 0);
	assert_int_equal(connection_exec(&c, "BEGIN; UPDATE t SET a = read_inside()", &e), ERR_IO);
	assert_int_equal(sqlite3_extended_errcode(c.db), SQLITE_ABORT_ROLLBACK);
	assert_int_equal(connection_exec(&c, "SELECT b FROM t", &e), ERR_SQL);
	connection_close(&c);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(an_aborted_statement_has_the_error_of_the_one_inside_it),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
