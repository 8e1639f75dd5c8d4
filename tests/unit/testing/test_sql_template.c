#include "common/prng.h"
#include "console/testing/load/workload/sql_template.h"
#include "tests/unit/kits/seed.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <cmocka.h>

enum { M = 1 << SQL_OF_MYSQL, P = 1 << SQL_OF_POSTGRESQL, S = 1 << SQL_OF_DROVER, ALL = M | P | S };

static struct sql_template t;

/* Pieces of SQL that contain no parameter, and the dialects in which that is so. */
static const struct {
	const char *text;
	int dialects;
} inert[] = {
	{"':a'", ALL},		{"'it''s :a; ?'", ALL},
	{"\":a\"", ALL},	{"\"x\"\":a\"", ALL},
	{"/* :a ' ; */", ALL},	{"-- :a ' ;\n", ALL},
	{"'12:30:00'", ALL},	{"''", ALL},
	{"/**/", ALL},		{"né", ALL},
	{"a$1", ALL},		{"1 - -1", ALL},
	{"`:a'`", M | S},	{"'\\' :a'", M},
	{"\"\\\" :a\"", M},	{"# :a '\n", M},
	{"@v := 1", M},		{"1--1", M},
	{"/* /* :a */", M | S}, {"'\\'", P | S},
	{"--:a\n", P | S},	{"[:a']", S},
	{"x::int", P},		{"'1' :: int", P},
	{"E'\\' :a'", P},	{"type'\\'", P},
	{"$$ :a ' $$", P},	{"$q$ $$ :a $q$", P},
	{"j ? 'k'", P},		{"/* /* */ :a */", P},
	{"v[1:n]", P},		{"5 # 3", P},
};

static void parameters_are_found_among_any_other_tokens(void **state)
{
	static const char *const names[] = {"a", "row.column", "_1", "größe"};
	struct prng random = {default_seed()};
	struct buf text, wanted, got;

	(void)state;
	print_message("seed %llu\n", (unsigned long long)random.state);
	buf_init(&text, 10000), buf_init(&wanted, 10000), buf_init(&got, 10000);
	for (int round = 0; round < 20000; round++) {
		enum sql_dialect d = prng_below(&random, 3);
		const char *used[12];
		uint32_t n = 0;
		buf_clear(&text), buf_clear(&wanted), buf_clear(&got);
		buf_put_text(&text, "SELECT "), buf_put_text(&wanted, "SELECT ");
		for (int i = 0; i < 12; i++) {
			uint32_t k = prng_below(&random, sizeof inert / sizeof inert[0]);
			const char *after = prng_chance(&random, 50) ? " " : ",";
			if (inert[k].dialects >> d & 1) {
				buf_printf(&text, "%s%s", inert[k].text, after);
				buf_printf(&wanted, "%s%s", inert[k].text, after);
				continue;
			}
			used[n++] = names[k % 4];
			if (d == SQL_OF_POSTGRESQL && k % 3 == 0)
				after = "::int ";
			buf_printf(&text, ":%s%s", names[k % 4], after);
			buf_printf(&wanted, d == SQL_OF_POSTGRESQL ? "$%u" : "?", n);
			buf_put_text(&wanted, after);
		}
		buf_put_text(&text, round % 2 ? "; -- done\n" : "");
		if (sql_template_parse(&t, &got, buf_str(&text), d, NULL))
			fail_msg("%s", buf_str(&text));
		assert_string_equal(buf_str(&got), buf_str(&wanted));
		assert_int_equal(t.names_n, n);
		for (uint32_t i = 0; i < n; i++)
			assert_true(slice_eq(t.names[i], slice_str(used[i])));
	}
	buf_done(&text), buf_done(&wanted), buf_done(&got);
}

static int parse(const char *text, enum sql_dialect d, struct err *e)
{
	struct buf out;

	buf_init(&out, 1000);
	int rc = sql_template_parse(&t, &out, text, d, e);
	buf_done(&out);
	return rc;
}

static void writes_are_recognized(void **state)
{
	static const char *const writes[] = {
		"insert into t values (1)",
		"/* c */ UPDATE t SET a = 1",
		"CALL p()",
		"WITH d AS (DELETE FROM t RETURNING *) SELECT * FROM d",
		"WITH x AS (SELECT 1)\nUPDATE t SET a = 1",
		"WITH RECURSIVE x(n) AS (SELECT 1) CYCLE n SET c USING p INSERT INTO t TABLE x",
		"WITH x AS (SELECT 1) UPDATE (t JOIN x) SET a = 1",
	};
	static const char *const reads[] = {
		"SELECT 'UPDATE'",
		"(SELECT 1) UNION (SELECT 2)",
		"SELECT * FROM t WHERE a IN (1) FOR UPDATE",
		"WITH x AS (SELECT 1) SELECT (REPLACE(a, 'x', 'y')) FROM t FOR NO KEY UPDATE",
		"SELECT max(call), count(*) merge FROM t",
	};

	(void)state;
	for (size_t i = 0; i < sizeof writes / sizeof writes[0]; i++) {
		if (parse(writes[i], SQL_OF_POSTGRESQL, NULL) || !t.writes)
			fail_msg("%s", writes[i]);
	}
	for (size_t i = 0; i < sizeof reads / sizeof reads[0]; i++) {
		if (parse(reads[i], SQL_OF_POSTGRESQL, NULL) || t.writes)
			fail_msg("%s", reads[i]);
	}
}

static void what_cannot_be_run_safely_is_refused(void **state)
{
	static const struct {
		const char *text, *message;
		int dialects;
	} cases[] = {
		{" -- nothing", "is empty", ALL},
		{"SELECT 'a", "quote is not closed", ALL},
		{"SELECT 'a\\'", "quote is not closed", M},
		{"SELECT $x$ a $$", "quote is not closed", P},
		{"SELECT 1 /* a", "comment is not closed", ALL},
		{"SELECT 1; SELECT 2", "more than one", ALL},
		{"SELECT ?", "as :name", M | S},
		{"SELECT $1", "as :name", P | S},
		{"SELECT @a", "as :name", S},
		{"commit", "not with 'commit'", ALL},
		{"TRUNCATE t", "not with 'TRUNCATE'", ALL},
		{"COPY t FROM STDIN", "not with 'COPY'", ALL},
	};

	(void)state;
	for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
		for (enum sql_dialect d = 0; d < 3; d++) {
			struct err e = {0};
			if (cases[i].dialects >> d & 1 &&
			    (!parse(cases[i].text, d, &e) || !strstr(e.text, cases[i].message)))
				fail_msg("%s: %s", cases[i].text, e.text);
		}
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(parameters_are_found_among_any_other_tokens),
		cmocka_unit_test(writes_are_recognized),
		cmocka_unit_test(what_cannot_be_run_safely_is_refused),
	};
	return cmocka_run_group_tests(tests, NULL, NULL);
}
