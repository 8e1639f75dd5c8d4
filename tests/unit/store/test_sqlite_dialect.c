/* Which version of SQLite a definition needs. Where the library of this process can tell, it is the
 * judge; tests/e2e/store/sqlite_versions.t runs this program with the other libraries too. */
#include "common/sqlite/dialect.h"

#include "agent/store/sqlite/connection.h"
#include "common/sqlite/nesting.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#define COUNT(array) (sizeof(array) / sizeof(array)[0])
#define TABLE "CREATE TABLE t(a, b NOT NULL, CONSTRAINT c CHECK(a > 0))"
#define TRIGGER(body) "CREATE TRIGGER g BEFORE INSERT ON t BEGIN " body "; END"
#define FTS5(arguments) "CREATE VIRTUAL TABLE f USING fts5(" arguments ")"
#define DAY "'2024-01-31 10:11:12'"

struct example {
	unsigned since; /* the minor version; 0: all have it */
	const char *sql;
};

static int keep_newest(void *ctx, const struct sqlite_need *need, struct err *e)
{
	struct sqlite_need *newest = ctx;

	(void)e;
	assert_true(need->what[0] && strlen(need->what) < SQLITE_WHAT_MAX - 1);
	if (need->since >= newest->since)
		*newest = *need;
	return 0;
}

static struct sqlite_need need_of(const char *sql)
{
	struct sqlite_need need = {0};

	assert_int_equal(dialect_scan(slice_str(sql), keep_newest, &need, NULL), 0);
	return need;
}

/* Runs the definition on a connection like the store's. `query` must then not return NULL. */
static bool works(const char *sql, const char *query)
{
	const struct connection_options o = {.path = ":memory:", .statements_max = 8};
	struct connection c;
	struct err e;
	int64_t good = 1;

	assert_int_equal(connection_open(&c, &o, &e), 0);
	assert_int_equal(connection_exec(&c, TABLE, &e), 0);
	bool done = !connection_exec(&c, sql, &e) &&
		    !(query && connection_int(&c, query, 0, &good, &e));
	connection_close(&c);
	return done && good;
}

static void check(unsigned since, const char *sql, const char *query)
{
	struct sqlite_need need = need_of(sql);

	if (need.since != (since ? SQLITE_3(since) : 0))
		fail_msg("%s: needs %u (%s)", sql, need.since, need.what);
	if (works(sql, query) != sqlite_library_meets(sqlite_library_own(), &need))
		fail_msg("%s: SQLite %s disagrees", sql, sqlite3_libversion());
}

static void expressions_need_the_version_that_added_them(void **state)
{
	static const struct example examples[] = {
		{41, "unhex('41-42', '-')"},
		{0, "unhex('4142') || concat(1, 2) || concat_ws(',', 1) || octet_length('a')"},
		{42, "json_error_position('1')"},
		{42, "unixepoch(" DAY ", 'subsec')"},
		{42, "time('SubSecond')"},
		{42, "nullif(printf('%,.1f', 1234), '1234.0')"},
		{0, "printf('%,d %%j %s', 1234, '%J')"},
		{43, "timediff(" DAY ", " DAY ")"},
		{43, "1 + \"TimeDiff\" /* of */ (" DAY ", " DAY ")"},
		{0, "'timediff(1, 2)' /* timediff(1, 2) */"},
		{43, "date(" DAY ", '+0001-02-03')"},
		{0, "date('-0001-02-03') || date(" DAY ", '-1 day', '+01:02', 'weekday 1')"},
		{44, "string_agg(1, ',')"},
		{44, "group_concat(1 ORDER BY 1)"},
		{44, "max(DISTINCT (1) ORDER BY 1)"},
		{0, "sum(1) OVER (ORDER BY 1)"},
		{0, "abs((SELECT 1 ORDER BY 1)) IN (SELECT 1 ORDER BY 1)"},
		{0, "EXISTS (SELECT sum(1) OVER w WINDOW w AS (ORDER BY 1) ORDER BY 1)"},
		{44, "strftime('%F', " DAY ")"},
		{0, "strftime('%Y-%m-%dT%H:%M %%F', " DAY ")"},
		{45, "jsonb('1')"},
		{45, "jsonb_extract('[1]', '$[0]')"},
		{45, "json_valid('1', 1)"},
		{0, "json_valid(coalesce('1', 1))"},
		{46, "1_000"},
		{46, "(0x1_F)"},
		{46, "1.0_1"},
		{0, "(SELECT a1_0 FROM (SELECT '1_000' a1_0))"},
		{46, "json_pretty('1')"},
		{46, "strftime('%G-%V', " DAY ")"},
		{46, "strftime('%Y', " DAY ", '+1 month', 'floor')"},
		{0, "floor(1.5) || 'floor'"},
		{47, "'[1]' ->> -1"},
		{0, "('[1]' ->> 0) > -1 AND 4 >> -1"},
		{48, "iif(1, 2)"},
		{48, "if(1, 2, 3)"},
		{0, "iif(1, max(1, 2), 3)"},
		{49, "iif(0, 1, 0, 2, 3)"},
		{50, "unistr('a')"},
		{50, "nullif(printf('%#q', char(1)), char(1))"},
		{51, "(SELECT count(*) FROM jsonb_each('[1]'))"},
		{51, "median(1)"},
		{0, "(WITH a AS (SELECT 1), median(x) AS (SELECT 1) SELECT x FROM median)"},
		{53, "json_array_insert('[1]', '$[0]', 2)"},
		{54, "date(" DAY ", 'end of month')"},
		{54, "date(" DAY ", 'weekday -1')"},
		{54, "format('%J', 'a')"},
	};
	char sql[256];

	(void)state;
	for (size_t i = 0; i < COUNT(examples); i++) {
		snprintf(sql, sizeof sql, "CREATE VIEW v(x) AS SELECT %s", examples[i].sql);
		check(examples[i].since, sql, "SELECT x NOT NULL FROM v");
	}
}

static void statements_need_the_version_that_added_them(void **state)
{
	static const struct example examples[] = {
		{46, "CREATE TABLE u(a DEFAULT 1_000)"},
		{43, "CREATE TABLE u(a, b AS (timediff(a, a)))"},
		{45, "CREATE TABLE u(a CHECK (json_valid(a, 6)))"},
		{0, "CREATE TABLE IF NOT EXISTS median(timediff JSONB(10) REFERENCES jsonb(a))"},
		{0, "CREATE TABLE IF NOT EXISTS main.unistr(raise_1, iif)"},
		{43, "CREATE INDEX i ON t(timediff(a, b))"},
		{48, "CREATE UNIQUE INDEX i ON t(a) WHERE iif(a, b)"},
		{47, TRIGGER("SELECT RAISE(ABORT, 'no ' || new.a)")},
		{47, TRIGGER("SELECT RAISE(FAIL, 1)")},
		{0, TRIGGER("SELECT RAISE(ABORT, 'no') WHERE 1; SELECT RAISE(IGNORE)")},
		{53, TRIGGER("DELETE FROM t AS x")},
		{53, TRIGGER("UPDATE OR IGNORE t AS x SET a = 1")},
		{53, TRIGGER("INSERT INTO t AS x VALUES(1, 2)")},
		{0, TRIGGER("INSERT INTO median(a) SELECT a FROM t AS x ORDER BY 1")},
		{53, "ALTER TABLE t ALTER a SET NOT NULL"},
		{53, "ALTER TABLE main.t ALTER COLUMN b DROP NOT NULL"},
		{53, "ALTER TABLE t ADD CHECK(a > 1)"},
		{53, "ALTER TABLE t ADD CONSTRAINT d CHECK(a > 1)"},
		{53, "ALTER TABLE t DROP CONSTRAINT c"},
		{0, "ALTER TABLE t ADD d CONSTRAINT d CHECK(d > 1)"},
		{0, "ALTER TABLE t ADD COLUMN oid"},
		{0, "ALTER TABLE t RENAME b TO \"ROWID\""},
		{0, "ALTER TABLE t RENAME TO oid"},
		{53, "REINDEX EXPRESSIONS"},
		{43, FTS5("a, content='', contentless_delete=1")},
		{45, FTS5("a, tokendata=1")},
		{45, FTS5("a, tokenize='trigram remove_diacritics 1'")},
		{47, FTS5("a, loc=1")},
		{47, FTS5("a UNINDEXED, b, content='', contentless_unindexed=1")},
		{0, FTS5("locale, content='', t='unicode61 remove_diacritics 2', prefix=2")},
		{0, "CREATE VIRTUAL TABLE f USING geopoly(a)"},
	};

	(void)state;
	for (size_t i = 0; i < COUNT(examples); i++)
		check(examples[i].since, examples[i].sql, NULL);
	assert_int_equal(need_of("CREATE INDEX i ON jsonb(a)").since, 0);
	assert_int_equal(need_of("ALTER TABLE t DROP _rowid_").until, SQLITE_3(54));
}

static void a_call_may_have_127_arguments(void **state)
{
	struct buf sql;

	(void)state;
	for (unsigned n = 127; n <= 128; n++) {
		buf_init(&sql, 1024);
		buf_put_text(&sql, "CREATE VIEW v AS SELECT char(65");
		for (unsigned i = 1; i < n; i++)
			buf_put_text(&sql, ",65");
		buf_put_text(&sql, ")");
		check(n == 127 ? 0 : 48, buf_str(&sql), NULL);
		buf_done(&sql);
	}
}

/* Before 3.46: what overflows the parser is deep, and two thirds of it are not. */
static void the_estimate_of_nesting_errs_on_the_high_side(void **state)
{
	static const char *const places[][2] = {
		{"CREATE VIEW v AS SELECT ", ""},
		{"CREATE TABLE u(z, a CHECK(", "))"},
		{"CREATE INDEX i ON t(a) WHERE ", ""},
		{"CREATE TRIGGER g BEFORE INSERT ON t WHEN ", " BEGIN SELECT 1; END"},
		{"CREATE TRIGGER g BEFORE INSERT ON t BEGIN SELECT 1; INSERT INTO t VALUES(1, 2) "
		 "ON "
		 "CONFLICT DO UPDATE SET b = 1, a = ",
		 "; END"},
	};
	static const char *const wraps[][2] = {
		{"(", ")"},
		{"abs(", ")"},
		{"max(1, 2, ", ")"},
		{"NOT ", ""},
		{"- ", ""},
		{"1 OR 2 AND 3 = 4 + 5 * (", ")"},
		{"1 + 2 + 3 || 4 <= (", ")"},
		{"a IS NOT (", ")"},
		{"a IS NOT DISTINCT FROM (", ")"},
		{"a NOT BETWEEN 1 AND (", ")"},
		{"a NOT IN (1, ", ")"},
		{"a LIKE 1 ESCAPE (", ")"},
		{"CAST(", " AS TEXT)"},
		{"CASE WHEN ", " THEN 1 END"},
		{"CASE a WHEN 1 THEN 2 WHEN 3 THEN ", " END"},
		{"CASE WHEN 1 THEN 2 ELSE ", " END"},
		{"(SELECT ", ")"},
		{"EXISTS(SELECT 1 FROM t WHERE ", ")"},
		{"(SELECT 1 FROM t, (SELECT ", "))"},
		{"(SELECT 1 FROM t JOIN (SELECT 1) ON ", ")"},
		{"(SELECT 1 UNION ALL SELECT 1 ORDER BY 1, ", ")"},
		{"(WITH x AS (SELECT 1), y AS (SELECT ", ") SELECT 1)"},
		{"sum(1) OVER (PARTITION BY 1 ORDER BY ", ")"},
		{"sum(1) FILTER (WHERE ", ")"},
	};
	sqlite3 *db;

	(void)state;
	connection_start_sqlite();
	assert_int_equal(sqlite3_open(":memory:", &db), SQLITE_OK);
	assert_int_equal(sqlite3_exec(db, TABLE, NULL, NULL, NULL), SQLITE_OK);
	for (size_t i = 0; i < COUNT(places) * COUNT(wraps); i++) {
		const char *const *place = places[i / COUNT(wraps)],
				  *const *wrap = wraps[i % COUNT(wraps)];
		unsigned deep = 0;
		for (unsigned n = 1; n <= 100; n++) {
			sqlite3_stmt *stmt = NULL;
			struct buf sql;
			buf_init(&sql, 8192);
			buf_put_text(&sql, place[0]);
			for (unsigned k = 0; k <= 2 * n; k++)
				buf_put_text(&sql, k == n ? "t.a" : wrap[k > n]);
			buf_put_text(&sql, place[1]);
			if (!deep && nesting_is_deep(buf_slice(&sql)))
				deep = n;
			sqlite3_prepare_v2(db, buf_str(&sql), -1, &stmt, NULL);
			bool overflows = strstr(sqlite3_errmsg(db), "stack overflow");
			sqlite3_finalize(stmt);
			buf_done(&sql);
			if (overflows && (!deep || deep < (n - 1) * 2 / 3))
				fail_msg("%s%s overflows at %u, estimated %u", place[0], wrap[0], n,
					 deep);
			if (overflows)
				break;
		}
		assert_true(deep > 1);
	}
	sqlite3_close(db);
}

static void only_definitions_without_expressions_are_plain(void **state)
{
	static const char *const plain[] = {
		"CREATE TABLE u(a INTEGER PRIMARY KEY, b VARCHAR(10) NOT NULL DEFAULT 'x') STRICT",
		"CREATE UNIQUE INDEX i ON t(a DESC, b COLLATE NOCASE)",
		"ALTER TABLE t ADD COLUMN d REFERENCES u(a)", "DROP VIEW v"};
	static const char *const others[] = {"CREATE TABLE u(a DEFAULT (f()))",
					     "CREATE TABLE u(a CHECK(a))",
					     "CREATE TABLE u(a,)",
					     "CREATE INDEX i ON t(f(a))",
					     "CREATE INDEX i ON t(a) WHERE b",
					     "CREATE VIEW v AS SELECT 1",
					     FTS5("a"),
					     "ALTER TABLE t ADD UNIQUE(a)",
					     "ALTER TABLE t SET STRICT"};

	(void)state;
	for (size_t i = 0; i < COUNT(plain); i++)
		assert_true(dialect_is_plain(slice_str(plain[i])));
	for (size_t i = 0; i < COUNT(others); i++)
		assert_false(dialect_is_plain(slice_str(others[i])));
}

static void any_text_is_safe(void **state)
{
	static const char text[] =
		"CREATE TRIGGER))) (,date('',(strftime('%'),printf('%#,'), RAISE(x, 1_ "
		"END BETWEEN AND ->- AS (1) ''";
	struct sqlite_need need = {0};
	struct slice part = {0};
	struct buf deep;

	(void)state;
	for (size_t from = 0; from < sizeof text; from++) {
		for (size_t n = 0; from + n < sizeof text; n++) {
			struct slice sql = slice_of(text + from, n);
			assert_int_equal(dialect_scan(sql, keep_newest, &need, NULL), 0);
			dialect_is_plain(sql);
			dialect_next_evaluated(sql, &(size_t){0}, &part);
		}
	}
	buf_init(&deep, 1u << 16);
	for (unsigned i = 0; i < 10000; i++)
		buf_put_text(&deep, i < 5000 ? "f(" : ")");
	assert_int_equal(need_of(buf_str(&deep)).since, SQLITE_3(46));
	buf_done(&deep);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(expressions_need_the_version_that_added_them),
		cmocka_unit_test(statements_need_the_version_that_added_them),
		cmocka_unit_test(a_call_may_have_127_arguments),
		cmocka_unit_test(the_estimate_of_nesting_errs_on_the_high_side),
		cmocka_unit_test(only_definitions_without_expressions_are_plain),
		cmocka_unit_test(any_text_is_safe),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
