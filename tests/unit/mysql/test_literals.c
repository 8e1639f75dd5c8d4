#include "agent/store/sqlite/literals.h"
#include "common/proto/value.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <string.h>
#include <cmocka.h>

struct example {
	const char *sql;
	const char *plain;  /* NULL: it stays as it is */
	const char *values; /* each with a blank behind it */
};

static const struct example examples[] = {
	{"SELECT c FROM t WHERE id=5 AND b='it''s'", "SELECT c FROM t WHERE id=? AND b=?",
	 "5 it's "},
	{"select 7, 'x' AS y from t where a in (1,2)", "select 7, 'x' AS y from t where a in (?,?)",
	 "1 2 "},
	{"INSERT INTO t(a, b) VALUES (-5, ''), (6, 'b')",
	 "INSERT INTO t(a, b) VALUES (-?, ?), (?, ?)", "5  6 b "},
	{"UPDATE t SET a=a+1, b='z' WHERE id = 9", "UPDATE t SET a=a+?, b=? WHERE id = ?",
	 "1 z 9 "},
	{"DELETE FROM \"5\" WHERE a5=5", "DELETE FROM \"5\" WHERE a5=?", "5 "},
	/* An index may be made of the expression. */
	{"SELECT d FROM t WHERE json_extract(d, '$.a') = 'x' AND (b) IN (2)",
	 "SELECT d FROM t WHERE json_extract(d, '$.a') = ? AND (b) IN (?)", "x 2 "},
	{"UPDATE t SET d=f(d, 3) WHERE d->>'$.a' > 4 AND d -> 'b' >= 5 AND a+1 = 6 AND 7 < 2*a",
	 "UPDATE t SET d=f(d, ?) WHERE d->>'$.a' > ? AND d -> 'b' >= ? AND a+1 = ? AND ? < 2*a",
	 "3 4 5 6 7 "},
	{"DELETE FROM t WHERE a=my_text(1, lower('B'), 'c') AND b=CASE b WHEN 1 THEN 2 END",
	 "DELETE FROM t WHERE a=my_text(?, lower('B'), ?) AND b=CASE b WHEN 1 THEN 2 END", "1 c "},
	/* What comes after ORDER may be a column's number. */
	{"SELECT a FROM t WHERE a>1 ORDER BY 1 LIMIT 3",
	 "SELECT a FROM t WHERE a>? ORDER BY 1 LIMIT 3", "1 "},
	/* These columns would have other names. */
	{"SELECT a IS DISTINCT FROM 1, 2 FROM t WHERE b=3",
	 "SELECT a IS DISTINCT FROM 1, 2 FROM t WHERE b=?", "3 "},
	{"SELECT (a+1) FROM t", NULL, NULL},
	{"SELECT * FROM (SELECT 1)", NULL, NULL},
	{"DELETE FROM t WHERE a=1 RETURNING a+1", NULL, NULL},
	/* Only 64-bit integers, and texts, are taken. */
	{"UPDATE t SET a=1.5, b=.5, c=x'00', d=0x10, e=1e3, f=9223372036854775808, g=2",
	 "UPDATE t SET a=(+CAST(? AS REAL)), b=.5, c=x'00', d=0x10, e=1e3, "
	 "f=9223372036854775808, g=?",
	 "1.5 2 "},
	{"UPDATE t SET a=?1, b=2", NULL, NULL},
	{"UPDATE t SET a=1; UPDATE t SET a=2", NULL, NULL},
	{"SELECT a+1, count(*) FROM t WHERE b=2 GROUP BY a+1", NULL, NULL},
	{"CREATE TABLE t(a DEFAULT 5)", NULL, NULL},
	{"PRAGMA user_version=5", NULL, NULL},
	{"UPDATE t SET a='", NULL, NULL},
	{"UPDATE t SET a='b''", NULL, NULL},
	{"", NULL, NULL},
};

static void literals_become_parameters(void **state)
{
	(void)state;
	for (size_t i = 0; i < sizeof examples / sizeof examples[0]; i++) {
		const struct example *x = &examples[i];
		struct buf text, values;
		char told[256] = "";
		buf_init(&text, LITERALS_TEXT_MAX);
		buf_init(&values, LITERALS_TEXT_MAX);
		uint32_t n = literals_take(slice_str(x->sql), &text, &values);
		if (!x->plain) {
			if (n)
				fail_msg("%s: %u were taken", x->sql, n);
		} else {
			struct rd r = rd_of(buf_slice(&values));
			for (uint32_t k = 0; k < n; k++) {
				struct value v = value_get(&r);
				size_t at = strlen(told);
				if (v.type == VALUE_INT)
					snprintf(told + at, sizeof told - at, "%lld ",
						 (long long)v.i);
				else
					snprintf(told + at, sizeof told - at, "%.*s ", (int)v.s.n,
						 (const char *)v.s.p);
			}
			assert_true(rd_end(&r));
			assert_string_equal(buf_str(&text), x->plain);
			assert_string_equal(told, x->values);
		}
		buf_done(&text);
		buf_done(&values);
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {cmocka_unit_test(literals_become_parameters)};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
