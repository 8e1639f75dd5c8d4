/* Walks through a NOCASE index in the order of MySQL's collations. */
#include "agent/store/functions/collation.h"
#include "agent/store/functions/functions.h"
#include "agent/store/functions/walk.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

static sqlite3 *db;
static int64_t rows_read;

static int count_row(unsigned what, void *ctx, void *stmt, void *more)
{
	(void)what, (void)ctx, (void)stmt, (void)more;
	rows_read++;
	return 0;
}

static int open_table(void **state)
{
	struct err e;

	(void)state;
	return sqlite3_open(":memory:", &db) || functions_register(db, &e) ||
	       sqlite3_exec(db, "CREATE TABLE t(a TEXT COLLATE NOCASE); CREATE INDEX i ON t(a)",
			    NULL, NULL, NULL) ||
	       sqlite3_trace_v2(db, SQLITE_TRACE_ROW, count_row, NULL);
}

static int close_table(void **state)
{
	(void)state;
	functions_end_spelling(db);
	return sqlite3_close(db);
}

/* Returns the first value, or 0. */
__attribute__((format(printf, 1, 2))) static int64_t ask(const char *fmt, ...)
{
	sqlite3_stmt *stmt;
	va_list ap;

	va_start(ap, fmt);
	char *sql = sqlite3_vmprintf(fmt, ap);
	va_end(ap);
	if (sqlite3_prepare_v2(db, sql, -1, &stmt, NULL))
		fail_msg("%s: %s", sql, sqlite3_errmsg(db));
	int rc = sqlite3_step(stmt);
	assert_true(rc == SQLITE_ROW || rc == SQLITE_DONE);
	int64_t value = rc == SQLITE_ROW ? sqlite3_column_int64(stmt, 0) : 0;
	sqlite3_finalize(stmt);
	sqlite3_free(sql);
	return value;
}

/* Texts of up to three of these, some of them often. Clients of other protocols can write NULs and
 * what is no UTF-8. */
static void fill_with_odd_texts(void)
{
	ask("WITH c(c) AS (VALUES (''),('s'),('S'),('ß'),('é'),('E'),('@'),('['),('Z'),(' '),"
	    "(char(9)),(char(1)),(char(0)),('Ä'),('😀'),(x'c3'),(x'ff')) "
	    "INSERT INTO t SELECT x.c||y.c||z.c FROM c x,c y,c z");
	ask("INSERT INTO t SELECT a FROM t,(VALUES (1),(2),(3),(4),(5)) WHERE t.rowid%%97=0");
	ask("INSERT INTO t VALUES (NULL),(NULL),(x'00'),(x''),(x'61')");
}

static void every_row_comes_once_and_in_order(void **state)
{
	(void)state;
	fill_with_odd_texts();
	for (unsigned order = 0; order < 2 * LETTERS_NO_PAD; order++)
		for (int down = 0; down < 2 && letters_collation(order); down++) {
			ask("CREATE TABLE w AS SELECT id,value FROM ` "
			    "walk`('t','a',%u,'%s',NULL,NULL)",
			    order, down ? "down" : "up");
			assert_int_equal(ask("SELECT count(*) FROM w"),
					 ask("SELECT count(*) FROM t"));
			assert_int_equal(
				ask("SELECT count(DISTINCT id) FROM w JOIN t ON t.rowid=id "
				    "AND value IS a COLLATE BINARY"),
				ask("SELECT count(*) FROM t"));
			assert_int_equal(
				ask("SELECT count(*) FROM w x JOIN w y ON y.rowid=x.rowid%s1 "
				    "WHERE x.value>y.value COLLATE %s "
				    "OR x.value NOTNULL AND y.value ISNULL",
				    down ? "-" : "+", letters_collation(order)),
				0);
			ask("DROP TABLE w");
		}
}

static void no_row_between_the_bounds_is_missed(void **state)
{
	static const char *const bounds[] = {"", "e", "És", "ss", "ß ", "@", "@z", "Z[", "ä", "😀"};
	size_t n = sizeof bounds / sizeof bounds[0];

	(void)state;
	fill_with_odd_texts();
	for (size_t i = 0; i < n * n; i++) {
		const char *least = bounds[i / n], *most = bounds[i % n];
		unsigned order = i % 3 + (i % 7 < 2 ? LETTERS_NO_PAD : 0);
		for (int rest = 0; rest < 2; rest++)
			assert_int_equal(ask("SELECT count(*) FROM t WHERE a COLLATE %s BETWEEN "
					     "'%s' AND '%s' "
					     "AND NOT (%d AND a>=my_span_from(%u,'%s') AND "
					     "a<my_span_to(%u,'%s "
					     "')) AND rowid NOT IN "
					     "(SELECT id FROM ` walk`('t','a',%u,'%s','%s','%s '))",
					     letters_collation(order), least, most, rest, order,
					     least, order, most, order, rest ? "rest" : "down",
					     least, most),
					 0);
	}
}

static void few_rows_are_read_in_any_alphabet(void **state)
{
	static const char *const walks[] = {
		"'up',NULL,NULL) LIMIT 10",	   "'down',NULL,NULL) LIMIT 10",
		"'up','ИВАН 5',NULL) LIMIT 10",	   "'down','','emile 7') LIMIT 10",
		"'rest','emile 123','emile 123')", "'rest','f','zz')",
	};

	(void)state;
	ask("WITH n(i) AS (SELECT 1 UNION ALL SELECT i+1 FROM n WHERE i<10000),"
	    "c(c) AS (VALUES ('Émile '),('emile '),('Иван '),('иван '),('Zoe ')) "
	    "INSERT INTO t SELECT c||i FROM c,n UNION ALL SELECT 'all the same' FROM n");
	for (size_t i = 0; i < sizeof walks / sizeof walks[0]; i++) {
		rows_read = 0;
		ask("SELECT count(*) FROM (SELECT id FROM ` walk`('t','a',0,%s)", walks[i]);
		assert_in_range(rows_read, 2, 1000);
	}
}

static void rows_equal_to_the_last_wanted_one_come_too(void **state)
{
	(void)state;
	ask("INSERT INTO t VALUES ('a'),('b'),('e'),('É'),('e '),('f')");
	assert_int_equal(ask("SELECT sum(taken) FROM ` walk`('t','a',0,'up',NULL,NULL,2)"), 1 + 2);
	assert_int_equal(
		ask("SELECT sum(taken) FROM ` walk`('t','a',0,'up',NULL,NULL,2) WHERE id>1"),
		2 + 3 + 4 + 5);
}

static void a_walk_in_vain_gives_way_to_the_tables_order(void **state)
{
	(void)state;
	ask("WITH n(i) AS (SELECT 1 UNION ALL SELECT i+1 FROM n WHERE i<3000) "
	    "INSERT INTO t SELECT 9999-i FROM n");
	assert_int_equal(
		ask("SELECT taken FROM ` walk`('t','a',0,'up',NULL,NULL,1) WHERE id%%100=1"), 2901);
	assert_int_equal(
		ask("SELECT sum(taken) FROM ` walk`('t','a',0,'up',NULL,NULL,1) WHERE id<4"),
		1 + 2 + 3);
}

static void wrong_arguments_are_errors(void **state)
{
	static const char *const wrong[] = {
		"SELECT * FROM ` walk`",
		"SELECT * FROM ` walk`('t','a')",
		"SELECT * FROM ` walk`('none','a',0,'up',NULL,NULL)",
		"SELECT * FROM ` walk`('t','none',0,'up',NULL,NULL)",
		"CREATE VIEW v AS SELECT value FROM ` walk`('v','value',0,'up',1,2); SELECT * FROM "
		"v",
	};

	(void)state;
	for (size_t i = 0; i < sizeof wrong / sizeof wrong[0]; i++)
		assert_int_equal(sqlite3_exec(db, wrong[i], NULL, NULL, NULL), SQLITE_ERROR);
}

int main(void)
{
#define TEST(name) cmocka_unit_test_setup_teardown(name, open_table, close_table)
	const struct CMUnitTest tests[] = {
		TEST(every_row_comes_once_and_in_order),
		TEST(no_row_between_the_bounds_is_missed),
		TEST(few_rows_are_read_in_any_alphabet),
		TEST(rows_equal_to_the_last_wanted_one_come_too),
		TEST(a_walk_in_vain_gives_way_to_the_tables_order),
		TEST(wrong_arguments_are_errors),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
