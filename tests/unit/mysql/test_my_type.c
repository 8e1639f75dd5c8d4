/* MySQL's types that two values have in common, and its collations by name. */
#include "common/mysql/schema/table.h"
#include "common/mysql/parse/parse.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>
#include <stdio.h>
#include <string.h>

static void two_types_have_one_in_common(void **state)
{
	static const char *const cases[][3] = {
		{"tinyint", "int", "int(11)"},
		{"int", "int unsigned", "decimal(10,0)"},
		{"bigint", "bigint unsigned", "decimal(20,0)"},
		{"bigint unsigned", "year", "bigint(20) unsigned"},
		{"int", "decimal(5,2)", "decimal(12,2)"},
		{"decimal(9,4)", "decimal(5,2)", "decimal(9,4)"},
		{"tinyint", "float", "float"},
		{"double", "double", "double"},
		{"int", "date", "varchar(11)"},
		{"date", "timestamp", "datetime"},
		{"time(3)", "datetime", "datetime(3)"},
		{"char(5)", "char(3)", "char(5)"},
		{"varchar(7)", "text", "text"},
		{"enum('a','bcd')", "char(1)", "varchar(3)"},
		{"varchar(7)", "blob", "blob"},
		{"json", "json", "json"},
		{"json", "char(1)", "longtext"},
	};
	static const struct parse_options options = {.version = 80036};
	struct ast_memory memory = {0};
	struct buf b;

	(void)state;
	buf_init(&b, 4096);
	for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
		char sql[200];
		struct ast *create;
		struct my_table t;
		struct err e;
		size_t at = 0;
		snprintf(sql, sizeof sql, "CREATE TABLE t (a %s, b %s)", cases[i][0], cases[i][1]);
		struct slice text = slice_str(sql);
		assert_int_equal(parse_statement(text, &options, &at, &memory, &create, &e), 1);
		assert_int_equal(
			my_table_create(create, text, COLLATION_GENERAL_CI, &memory, &t, &e), 0);
		for (unsigned k = 0; k < 2; k++) {
			buf_clear(&b);
			my_type_print(my_type_common(t.columns[k].type, t.columns[!k].type), &b);
			assert_string_equal(buf_str(&b), cases[i][2]);
		}
		ast_release(&memory);
	}
	buf_done(&b);
}

static void collations_have_names_and_numbers(void **state)
{
	size_t n = 0;

	(void)state;
	assert_int_equal(collation_named(slice_str("UTF8MB4_bin"))->id, COLLATION_UTF8MB4_BIN);
	assert_string_equal(collation_named(slice_str("utf8_bin"))->name, "utf8mb3_bin");
	assert_string_equal(collation_of_charset(slice_str("utf8"), false)->name,
			    "utf8mb3_general_ci");
	assert_int_equal(collation_of_charset(slice_str("utf8mb4"), false)->id,
			 COLLATION_GENERAL_CI);
	assert_int_equal(collation_of_charset(slice_str("binary"), true)->id, COLLATION_BINARY);
	assert_null(collation_named(slice_str("utf8mb4")));
	assert_null(collation_of_charset(slice_str(""), false));
	for (const struct my_collation *c; (c = collation_at(n)); n++) {
		assert_ptr_equal(collation_of(c->id), c);
		assert_ptr_equal(collation_named(slice_str(c->name)), c);
	}
	assert_true(n > 300);
	assert_null(collation_of(0));
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(two_types_have_one_in_common),
		cmocka_unit_test(collations_have_names_and_numbers),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
