/* agent/sql/private.h: whose tables a statement names. */
#include "agent/sql/private.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>

#include <cmocka.h>

static void a_private_table_is_found_wherever_sqlite_takes_a_name(void **state)
{
	static const char *const texts[] = {
		"SELECT * FROM \"notes@al\"",
		"SELECT * FROM 'notes@al'",
		"SELECT * FROM [notes@al] n",
		"SELECT * FROM main.'notes@al'",
		"SELECT * FROM 'main' . `notes@al`",
		"SELECT * FROM t, 'notes@al'",
		"SELECT * FROM t AS x JOIN u ON x.a = u.a, 'notes@al'",
		"SELECT * FROM (t, \"notes@al\")",
		"SELECT * FROM ((t JOIN (u, 'notes@al')))",
		"SELECT * FROM f('a', 'b'), 'notes@al'",
		"SELECT (SELECT v FROM 'notes@al')",
		"SELECT 1 WHERE 'x' IN \"notes@al\"",
		"SELECT 1 WHERE 'x' NOT IN main.'notes@al'",
		"WITH a AS (SELECT * FROM 'notes@al') SELECT * FROM a",
		"SELECT 1 UNION SELECT 2 FROM/**/'notes@al'",
		"INSERT INTO 'notes@al' VALUES(1)",
		"REPLACE INTO 'notes@al' VALUES(1)",
		"UPDATE OR IGNORE 'notes@al' SET v = 1",
		"UPDATE t SET v = n.v FROM 'notes@al' n",
		"DELETE FROM 'notes@al'",
		"DROP TABLE IF EXISTS 'notes@al'",
		"ALTER TABLE t RENAME TO 'notes@al'",
		"CREATE TABLE 'notes@al'(a)",
		"CREATE TABLE t(a REFERENCES 'notes@al'(a))",
		"CREATE UNIQUE INDEX i ON 'notes@al'(a)",
		"CREATE VIEW v AS SELECT * FROM 'notes@al'",
		"CREATE TRIGGER g AFTER INSERT ON 'notes@al' BEGIN SELECT 1; END",
		"CREATE TRIGGER g AFTER INSERT ON t BEGIN DELETE FROM 'notes@al'; END",
		"CREATE VIRTUAL TABLE f USING fts5(v, content='notes@al')",
		"CREATE VIRTUAL TABLE f USING fts5(v, co = notes@al)",
		"SELECT 1; SELECT * FROM 'notes@al'",
	};

	(void)state;
	for (size_t i = 0; i < sizeof texts / sizeof texts[0]; i++) {
		if (!private_named(slice_str(texts[i]), NULL, NULL))
			fail_msg("not found in: %s", texts[i]);
	}
}

static void an_at_elsewhere_is_nobodys_business(void **state)
{
	static const char *const texts[] = {
		"SELECT 'a@b', \"c@d\" FROM t, u WHERE x = 'e@f' AND y IN ('g@h', 'i@j')",
		"SELECT * FROM (SELECT 'a@b', 'c@d' UNION VALUES('e@f', 'g@h')), t",
		"SELECT * FROM t ORDER BY a, 'b@c' LIMIT 1, 2",
		"SELECT * FROM t AS \"a@b\" JOIN u USING (\"c@d\", \"e@f\")",
		"SELECT * FROM a JOIN b ON a.x = 'c@d'",
		"SELECT a IS DISTINCT FROM 'b@c'",
		"SELECT * FROM json_each('[\"a@b\"]', 'c@d')",
		"INSERT INTO t(a, b) VALUES('a@b', \"c@d\"), ('e@f', 'g@h') RETURNING 'i@j', 'k@l'",
		"INSERT INTO t SELECT 'a@b', 'c@d'",
		"INSERT INTO t VALUES(1) ON CONFLICT(a) DO UPDATE SET a = 'b@c', b = 'd@e'",
		"UPDATE t SET a = 'b@c', d = 'e@f' WHERE g = 'h@i'",
		"UPDATE t SET a = 1 FROM u RETURNING 'a@b', 'c@d'",
		"CREATE TABLE t(a DEFAULT 'b@c', \"d@e\" CHECK(a LIKE '%@%'))",
		"CREATE VIRTUAL TABLE f USING fts5(v, tokenize = \"unicode61 tokenchars '@.'\")",
		"SELECT @a, :b FROM t WHERE c IN (@d)",
		"SELECT * FROM t -- 'notes@al'",
	};

	(void)state;
	for (size_t i = 0; i < sizeof texts / sizeof texts[0]; i++) {
		if (private_named(slice_str(texts[i]), NULL, NULL))
			fail_msg("found in: %s", texts[i]);
	}
}

static bool is_als(void *ctx, struct slice name)
{
	(*(int *)ctx)++;
	return slice_eq(name, slice_str("notes@al"));
}

static void who_asks_says_which_ones_count(void **state)
{
	int n = 0;

	(void)state;
	assert_false(private_named(slice_str("SELECT * FROM 'a@b', [c@d]"), is_als, &n));
	assert_int_equal(n, 2);
	assert_true(private_named(slice_str("SELECT * FROM 'a@b', [notes@al]"), is_als, &n));
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_private_table_is_found_wherever_sqlite_takes_a_name),
		cmocka_unit_test(an_at_elsewhere_is_nobodys_business),
		cmocka_unit_test(who_asks_says_which_ones_count),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
