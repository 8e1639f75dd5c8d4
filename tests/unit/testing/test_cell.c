#include "console/testing/load/datagen/cell.h"
#include "console/testing/load/datagen/type_words.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <string.h>
#include <cmocka.h>

static const struct data_type integer = {.kind = DATA_INT}, text = {.kind = DATA_TEXT},
			      real = {.kind = DATA_DOUBLE}, small_real = {.kind = DATA_FLOAT},
			      decimal = {.kind = DATA_DECIMAL, .precision = 10, .scale = 2},
			      truth = {.kind = DATA_BOOL}, date = {.kind = DATA_DATE},
			      time_of_day = {.kind = DATA_TIME}, moment = {.kind = DATA_DATE_TIME},
			      zoned = {.kind = DATA_TIME_TZ}, uuid = {.kind = DATA_UUID},
			      bytes = {.kind = DATA_BLOB}, json = {.kind = DATA_JSON},
			      padded = {.kind = DATA_CHAR, .length = 4}, set = {.kind = DATA_SET},
			      integers = {.kind = DATA_ARRAY,
					  .element = (struct data_type *)(uintptr_t)&integer},
			      texts = {.kind = DATA_ARRAY,
				       .element = (struct data_type *)(uintptr_t)&text},
			      lists = {.kind = DATA_ARRAY,
				       .element = (struct data_type *)(uintptr_t)&texts};

static struct pool pool;

static int done(void **state)
{
	(void)state;
	pool_done(&pool);
	return 0;
}

static struct cell cell_of(const struct data_type *type, const char *from)
{
	struct cell c = {0};
	struct err e = {0};

	if (cell_parse(type, slice_str(from), &pool, &c, &e))
		fail_msg("%s", e.text);
	return c;
}

static void assert_form(void (*put)(struct buf *b, const struct data_type *type,
				    const struct cell *c),
			const struct data_type *type, const char *from, const char *expected)
{
	struct cell c = cell_of(type, from);
	struct buf b;

	buf_init(&b, 1 << 20);
	put(&b, type, &c);
	assert_string_equal(buf_str(&b), expected);
	buf_done(&b);
}

static void each_type_has_its_text(void **state)
{
	(void)state;
	assert_form(cell_text, &integer, "-17", "-17");
	assert_form(cell_text, &truth, "t", "true");
	assert_form(cell_text, &decimal, "12.3", "12.30");
	assert_form(cell_text, &decimal, "-0.05", "-0.05");
	assert_form(cell_text, &real, "0.1", "0.1");
	assert_form(cell_text, &real, "1e300", "1e+300");
	assert_form(cell_text, &real, "123456.789012345", "123456.789012345");
	assert_form(cell_text, &small_real, "0.1", "0.1");
	assert_form(cell_text, &small_real, "3e-9", "3e-09");
	assert_form(cell_text, &date, "2024-02-29", "2024-02-29");
	assert_form(cell_text, &time_of_day, "10:00:00.5", "10:00:00.500000");
	assert_form(cell_text, &moment, "2024-01-15 10:00:00", "2024-01-15T10:00:00Z");
	assert_form(cell_text, &uuid, "6BA7B8109DAD11D180B400C04FD430C8",
		    "6ba7b810-9dad-11d1-80b4-00c04fd430c8");
	assert_form(cell_text, &bytes, "\\x0001ff", "AAH/");
	assert_form(cell_text, &json, "{ \"a b\": [1, 2] }", "{\"a b\":[1,2]}");
	assert_form(cell_text, &set, "b,a", "b,a");
	assert_form(cell_text, &integers, "[1, 2]", "[1,2]");
}

static void sql_has_other_times_and_bytes(void **state)
{
	(void)state;
	assert_form(cell_sql, &moment, "2024-01-15T10:00:00.25Z", "2024-01-15 10:00:00.250000");
	assert_form(cell_sql, &zoned, "10:00:00Z", "10:00:00+00:00");
	assert_form(cell_sql, &bytes, "AAH/", "0001ff");
	assert_form(cell_sql, &text, "it's", "it's");
}

static void json_has_quotes_where_they_belong(void **state)
{
	(void)state;
	assert_form(cell_json, &integer, "5", "5");
	assert_form(cell_json, &truth, "0", "false");
	assert_form(cell_json, &decimal, "5", "\"5.00\"");
	assert_form(cell_json, &text, "a \"b\"\n", "\"a \\\"b\\\"\\n\"");
	assert_form(cell_json, &moment, "1969-12-31T23:59:59.5Z",
		    "\"1969-12-31T23:59:59.500000Z\"");
	assert_form(cell_json, &json, "[null]", "[null]");
	assert_form(cell_json, &set, "a,b", "[\"a\",\"b\"]");
	assert_form(cell_json, &texts, "[\"a\",null]", "[\"a\",null]");
	assert_form(cell_json, &real, "1.50", "1.5");
}

static void a_missing_text_is_null(void **state)
{
	struct cell c = {.kind = CELL_INT};

	(void)state;
	assert_int_equal(cell_parse(&integer, (struct slice){0}, &pool, &c, NULL), 0);
	assert_int_equal(c.kind, CELL_NULL);
}

/* Both texts are what databases make of one value. */
static void assert_same(const struct data_type *type, const char *a, const char *b, bool same)
{
	struct cell x = cell_of(type, a), y = cell_of(type, b);

	if (cell_equal(type, &x, &y) != same)
		fail_msg("%s and %s of type %s are %s", a, b, data_kind_name(type->kind),
			 same ? "not equal" : "equal");
}

static void values_survive_what_databases_do(void **state)
{
	(void)state;
	assert_same(&moment, "2024-01-15T10:00:00Z", "2024-01-15 12:00:00+02", true);
	assert_same(&moment, "2024-01-15T10:00:00Z", "2024-01-15 10:00:00.001", false);
	assert_same(&zoned, "23:30:00Z", "01:30:00+02", true);
	assert_same(&date, "2024-01-15", "2024-01-15T00:00:00Z", true);
	assert_same(&small_real, "31.4939", "31.494", true);
	assert_same(&real, "31.4939", "31.494", false);
	assert_same(&json, "{\"a\":1,\"b\":[1.0]}", "{\"b\": [1], \"a\": 1}", true);
	assert_same(&json, "{\"a\":1}", "{\"a\":1,\"b\":null}", false);
	assert_same(&json, "[1,2]", "[2,1]", false);
	assert_same(&padded, "ab", "ab  ", true);
	assert_same(&text, "ab", "ab  ", false);
	assert_same(&set, "a,b", "b,a", true);
	assert_same(&set, "a,b", "a", false);
	assert_same(&set, "a,b", "{a,b}", true);
	assert_same(&texts, "[\"a\",\"b \\\"c\\\"\",null,\"\"]", "{a,\"b \\\"c\\\"\",NULL,\"\"}",
		    true);
	assert_same(&lists, "[[\"a\"],[\"b,c\",\"d\"]]", "{{a},{\"b,c\",d}}", true);
	assert_same(&integers, "[]", "{}", true);
	assert_same(&bytes, "\\x0001ff", "AAH/", true);
}

static void other_texts_are_refused(void **state)
{
	static const struct {
		const struct data_type *type;
		const char *text;
	} wrong[] = {
		{&integer, ""},
		{&integer, "1.5"},
		{&integer, "9223372036854775808"},
		{&integer, "0x10"},
		{&decimal, "1.234"},
		{&decimal, "1,5"},
		{&real, "1.5x"},
		{&real, " 1"},
		{&truth, "yes"},
		{&date, "2023-02-29"},
		{&date, "2024-1-1"},
		{&moment, "2024-01-01T25:00:00Z"},
		{&time_of_day, "10"},
		{&uuid, "6ba7b810-9dad-11d1-80b4-00c04fd430c"},
		{&uuid, "6ba7b810-9dad-11d1-80b4-00c04fd430c8a"},
		{&bytes, "a$b="},
		{&json, "{a:1}"},
		{&json, ""},
		{&integers, "[1,\"a\"]"},
		{&integers, "{1,2"},
		{&integers, "5"},
	};

	(void)state;
	for (size_t i = 0; i < sizeof wrong / sizeof wrong[0]; i++) {
		struct cell c;
		struct err e = {0};
		int rc = cell_parse(wrong[i].type, slice_str(wrong[i].text), &pool, &c, &e);
		if (rc != ERR_INVALID)
			fail_msg("'%s' is taken for %s", wrong[i].text,
				 data_kind_name(wrong[i].type->kind));
		assert_non_null(strstr(e.text, "is not a value of type"));
	}
}

static void a_length_counts_characters(void **state)
{
	(void)state;
	assert_int_equal(cell_fit(&padded, slice_str("Zürich")), 5);
	assert_int_equal(cell_fit(&padded, slice_str("ab")), 2);
	assert_int_equal(cell_fit(&text, slice_str("Zürich")), 7);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(each_type_has_its_text),
		cmocka_unit_test(sql_has_other_times_and_bytes),
		cmocka_unit_test(json_has_quotes_where_they_belong),
		cmocka_unit_test(a_missing_text_is_null),
		cmocka_unit_test(values_survive_what_databases_do),
		cmocka_unit_test(other_texts_are_refused),
		cmocka_unit_test(a_length_counts_characters),
	};

	return cmocka_run_group_tests(tests, NULL, done);
}
