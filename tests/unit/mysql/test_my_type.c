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

static bool ends(const struct my_collation *c, const char *suffix)
{
	return slice_ends(slice_str(c->name), suffix);
}

static void properties_of_collations_agree_with_their_names(void **state)
{
	static const char *const families[] = {
		[FAMILY_GENERAL] = "_general_", [FAMILY_SWEDISH] = "latin1_swedish_",
		[FAMILY_TURKISH] = "_turkish_", [FAMILY_CROATIAN] = "_croatian_ci",
		[FAMILY_UNICODE] = "_unicode_", [FAMILY_900] = "_0900_",
		[FAMILY_1400] = "_uca1400_",
	};
	const struct my_collation *c;
	(void)state;

	for (size_t i = 0; (c = collation_at(i)); i++) {
		for (unsigned f = FAMILY_GENERAL; f < sizeof families / sizeof families[0]; f++)
			assert_int_equal(c->family == f, strstr(c->name, families[f]) != NULL);
		assert_int_equal(c->strength == STRENGTH_AI_CI, ends(c, "_ai_ci"));
		assert_int_equal(c->strength == STRENGTH_AS_CI, ends(c, "_as_ci"));
		assert_int_equal(c->strength == STRENGTH_CS, ends(c, "_cs") || ends(c, "_cs_ks"));
		assert_int_equal(c->strength == STRENGTH_BIN, ends(c, "_bin"));
		assert_int_equal(c->folds, ends(c, "_ci") || ends(c, "_w2"));
	}
}

static void a_no_pad_collation_is_based_on_the_one_that_pads(void **state)
{
	const struct my_collation *c;
	char name[64];
	(void)state;

	for (size_t i = 0; (c = collation_at(i)); i++) {
		const char *nopad = strstr(c->name, "_nopad");
		if (!nopad)
			continue;
		snprintf(name, sizeof name, "%.*s%s", (int)(nopad - c->name), c->name,
			 nopad + strlen("_nopad"));
		const struct my_collation *padded = collation_named(slice_str(name));
		if (collation_tailor(padded->id) != padded->id)
			assert_int_equal(collation_weights(collation_tailor(c->id)) | WEIGHTS_PAD,
					 collation_weights(collation_tailor(padded->id)));
		if (c->family != FAMILY_1400 && strcmp(name, "utf8mb4_bin") != 0)
			assert_ptr_equal(collation_for_mysql(c), padded);
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(two_types_have_one_in_common),
		cmocka_unit_test(collations_have_names_and_numbers),
		cmocka_unit_test(properties_of_collations_agree_with_their_names),
		cmocka_unit_test(a_no_pad_collation_is_based_on_the_one_that_pads),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
