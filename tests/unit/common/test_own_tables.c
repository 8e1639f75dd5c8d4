/* Which names are not those of a client's tables. */
#include "common/proto/own_tables.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>
#include <sqlite3.h>

static const struct {
	const char *name;
	unsigned kinds;
} cases[] = {
	{"", 0},
	{"orders", 0},
	{"orders@drover", 0},
	{"drovers", 0},
	{"sqlite3", 0},
	{"sqlite_sequence", OWN_SQLITE},
	{"SQLITE_SCHEMA", OWN_SQLITE},
	{"Drover_meta", OWN_DROVER},
	{"drover_temp_1_t", OWN_DROVER | OWN_TEMPORARY},
	{"drover_merge_versions", OWN_DROVER | OWN_BOOKKEEPING},
	{"conflicts @ drover", OWN_MERGE_STATE},
	{"_DROVER_migration_journal", OWN_MIGRATION},
};

static void a_name_is_of_its_kinds_and_no_others(void **state)
{
	(void)state;
	for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++)
		for (unsigned kinds = 0; kinds < 2 * OWN_MIGRATION; kinds++)
			assert_int_equal(own_table_is(slice_str(cases[i].name), kinds),
					 (cases[i].kinds & kinds) != 0);
}

static void the_conditions_in_sql_agree(void **state)
{
	static const char sql[] = "SELECT " OWN_DROVER_SQL("?1") "," NOT_OWN_SQL("?1");
	sqlite3_stmt *stmt;
	sqlite3 *db;

	(void)state;
	assert_int_equal(sqlite3_open(":memory:", &db), SQLITE_OK);
	assert_int_equal(sqlite3_prepare_v2(db, sql, -1, &stmt, NULL), SQLITE_OK);
	for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
		sqlite3_bind_text(stmt, 1, cases[i].name, -1, SQLITE_STATIC);
		assert_int_equal(sqlite3_step(stmt), SQLITE_ROW);
		assert_int_equal(sqlite3_column_int(stmt, 0), (cases[i].kinds & OWN_DROVER) != 0);
		assert_int_equal(sqlite3_column_int(stmt, 1),
				 !(cases[i].kinds & (OWN_DROVER | OWN_SQLITE)));
		sqlite3_reset(stmt);
	}
	sqlite3_finalize(stmt);
	sqlite3_close(db);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_name_is_of_its_kinds_and_no_others),
		cmocka_unit_test(the_conditions_in_sql_agree),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
