/* System variables and character sets of MySQL's sessions. */
#include "agent/mysql/wire/charset.h"

#include "common/mysql/condition.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>
#include <stdio.h>
#include <string.h>

/* The variable's value after it was set, or the error. */
static const char *after(struct variables *v, const char *name, const char *value)
{
	static char text[ERR_TEXT_MAX];
	struct value wanted = value ? value_text(slice_str(value)) : value_null(), got;
	const char *listed;
	struct err e;

	if (variables_set(v, slice_str(name), &wanted, &e)) {
		snprintf(text, sizeof text, "%s",
			 condition_print(&e, (char[CONDITION_BYTES_MAX]){0}));
		return text;
	}
	for (size_t i = 0; variables_list(v, i, &listed, &got); i++)
		if (strcmp(listed, name) == 0)
			snprintf(text, sizeof text, "%.*s", (int)got.s.n, (const char *)got.s.p);
	return text;
}

static void settings_have_the_values_that_mysql_keeps(void **state)
{
	static const char *const sets[][3] = {
		{"sql_mode", "strict_all_tables,,Ansi_Quotes", "ANSI_QUOTES,STRICT_ALL_TABLES"},
		{"sql_mode", "TRADITIONAL",
		 "STRICT_TRANS_TABLES,STRICT_ALL_TABLES,NO_ZERO_IN_DATE,NO_ZERO_DATE,"
		 "ERROR_FOR_DIVISION_BY_ZERO,TRADITIONAL,NO_ENGINE_SUBSTITUTION"},
		{"sql_mode", "a",
		 "#1231/42000 Variable 'sql_mode' can't be set to the value of 'a'"},
		{"autocommit", "off", "OFF"},
		{"autocommit", NULL, "ON"},
		{"tx_isolation", "serializable", "SERIALIZABLE"},
		{"character_set_client", "UTF8", "utf8mb3"},
		{"character_set_client", "ucs2",
		 "#1231/42000 Variable 'character_set_client' can't be set to the value of 'ucs2'"},
		{"warning_count", "1",
		 "#1238/HY000 Variable 'warning_count' is a read only variable"},
		{"time_zone", "+05:30", "+05:30"},
	};
	struct variables v;

	(void)state;
	variables_init(&v);
	for (size_t i = 0; i < sizeof sets / sizeof sets[0]; i++)
		assert_string_equal(after(&v, sets[i][0], sets[i][1]), sets[i][2]);
	after(&v, "collation_connection", "latin1_german1_ci");
	struct value charset;
	assert_true(variables_get(&v, slice_str("character_set_connection"), &charset));
	assert_true(slice_eq(charset.s, slice_str("latin1")));
	variables_done(&v);
}

static void the_isolation_level_follows_every_way_to_set_it(void **state)
{
	const struct {
		const char *name;
		struct value value;
		enum isolation level;
	} sets[] = {
		{"tx_isolation", value_text(slice_str("serializable")), ISOLATION_SERIALIZABLE},
		{"transaction_isolation", value_int(0), ISOLATION_READ_COMMITTED},
		{"tx_isolation", value_int(4), ISOLATION_READ_COMMITTED},
		{"tx_isolation", value_int(-1), ISOLATION_READ_COMMITTED},
		{"tx_isolation", value_null(), ISOLATION_REPEATABLE_READ},
		{"@@global.tx_isolation", value_int(1), ISOLATION_REPEATABLE_READ},
		{"transaction_isolation", value_null(), ISOLATION_READ_COMMITTED},
	};
	struct variables global, v;
	struct err e;

	(void)state;
	variables_init(&global);
	variables_init(&v);
	variables_begin(&v, &global);
	for (size_t i = 0; i < sizeof sets / sizeof sets[0]; i++) {
		struct slice name = slice_str(sets[i].name);
		variables_set(slice_begins(name, "@@global.") ? &global : &v, name, &sets[i].value,
			      &e);
		assert_int_equal(v.isolation, sets[i].level);
	}
	variables_done(&v);
	variables_done(&global);
}

static void letters_are_converted_and_bytes_are_not(void **state)
{
	const char *latin1 = NULL, *utf8 = "";
	struct buf there, back;
	char all[257];

	(void)state;
	assert_true(encoding_named(slice_str("latin1"), &latin1) && latin1);
	assert_true(encoding_named(slice_str("utf8mb4"), &utf8) && !utf8);
	assert_false(encoding_named(slice_str("nope"), &utf8));
	buf_init(&there, 65536);
	buf_init(&back, 65536);
	for (int i = 0; i < 256; i++)
		all[i] = (char)i;
	charset_read(latin1, slice_of(all, 256), &there);
	encoding_write(latin1, buf_slice(&there), &back);
	assert_int_equal(back.len, 256);
	assert_memory_equal(back.data, all, 256);
	buf_clear(&there);
	charset_read(latin1, slice_str("'\xfc', _binary '\xff\\'\xfe', \"\xfc\""), &there);
	assert_string_equal(buf_str(&there), "'ü', _binary '\xff\\'\xfe', \"ü\"");
	buf_clear(&back);
	encoding_write(latin1, slice_str("a\xe2\x82\xac\xf0\x9f\x90\x91z"), &back);
	assert_string_equal(buf_str(&back), "a\x80?z");
	buf_done(&there);
	buf_done(&back);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(settings_have_the_values_that_mysql_keeps),
		cmocka_unit_test(the_isolation_level_follows_every_way_to_set_it),
		cmocka_unit_test(letters_are_converted_and_bytes_are_not),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
