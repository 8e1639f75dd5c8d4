/* What statements become while some of a cluster's nodes are of release 0.1.0, and SQLite's own
 * SQL: most of it is shown by what it does in a database. */
#include "agent/planner/translate/translate.h"
#include "tests/unit/kits/plan_kit.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>
#include <string.h>

static void run_one(struct session *s, struct slice sql, struct buf *ret_rows)
{
	const char *p = (const char *)sql.p, *end = p + sql.n;

	while (p < end) {
		sqlite3_stmt *stmt = NULL;
		int rc = sqlite3_prepare_v2(s->db, p, (int)(end - p), &stmt, &p);
		while (rc == SQLITE_OK && stmt && (rc = sqlite3_step(stmt)) == SQLITE_ROW) {
			plan_kit_append_row(stmt, ret_rows);
			rc = SQLITE_OK;
		}
		if (rc != SQLITE_OK && rc != SQLITE_DONE)
			buf_printf(ret_rows, "[%s in %.*s]", sqlite3_errmsg(s->db), (int)sql.n,
				   (const char *)sql.p);
		sqlite3_finalize(stmt);
		if (rc != SQLITE_OK && rc != SQLITE_DONE)
			return;
	}
}

/* As plans.c does. */
static int translate(struct session *s, struct plan *d, struct lexer *l, struct err *e)
{
	struct plan_context c = {.session = &s->context, .catalog = plan_kit_catalog, .ctx = s};
	size_t end = 0;

	s->known = false;
	int rc = plan_next(d, slice_of(l->p, (size_t)(l->end - l->p)), &end, &c, e);

	if (rc == PLAN_NOT)
		return translate_next(d, l, &s->context, e);
	l->p += end;
	return rc;
}

/* Runs MySQL's text and returns its rows, "1,x;2,y;", or what went wrong. */
static const char *rows(struct session *s, const char *mysql)
{
	static struct buf out;
	struct lexer l = lexer_of(slice_str(mysql), false);
	struct plan d;
	struct err e;
	int rc;

	buf_done(&out);
	buf_init(&out, 1 << 20);
	plan_init(&d);
	while ((rc = translate(s, &d, &l, &e)) == 1)
		for (unsigned i = 0; i < d.statements_n; i++)
			run_one(s, plan_statement(&d, i), &out);
	if (rc < 0)
		buf_printf(&out, "[%s: %s]", err_name(rc),
			   condition_print(&e, (char[CONDITION_BYTES_MAX]){0}));
	plan_done(&d);
	return buf_str(&out);
}

static void mysql_s_expressions_mean_the_same(void **state)
{
	static const char *const pairs[][2] = {
		{"select 'it\\'s', 'a\\nb', \"x\\\"y\"", "it's,a\nb,x\"y;"},
		{"select database(), last_insert_id(), connection_id()", "main,42,7;"},
		{"select @@autocommit, @@session.sql_notes", "1,1;"},
		{"select if(1 > 2, 'a', 'b'), isnull(null), left('hello', 2), right('hello', 3)",
		 "b,1,he,llo;"},
		{"select concat('a', 1, 'b'), concat_ws('-', 'a', null, 'b'), concat('a', null)",
		 "a1b,a-b,NULL;"},
		{"select cast('12abc' as signed), cast(5 as char), convert('1.256', decimal(5,2))",
		 "12,5,1.26;"},
		{"select date_add('2024-01-31', interval 1 month)", "2024-02-29;"},
		{"select '2024-03-01' - interval 1 day, datediff('2024-03-01', '2024-02-01')",
		 "2024-02-29,29;"},
		{"select date_format('2024-05-06 07:08:09', '%Y/%m/%d %H:%i:%s %W %D')",
		 "2024/05/06 07:08:09 Monday 6th;"},
		{"select unix_timestamp('1970-01-02 00:00:00'), from_unixtime(86400)",
		 "86400,1970-01-02 00:00:00;"},
		{"select extract(year from '2024-05-06'), week('2024-01-01'), "
		 "dayofweek('2024-05-06')",
		 "2024,1,2;"},
		{"select timestampdiff(month, '2024-01-31', '2024-03-30')", "1;"},
		{"select substring('hello' from 2 for 3), substring_index('a.b.c', '.', -2)",
		 "ell,b.c;"},
		{"select trim(leading 'x' from 'xxa'), lpad('7', 3, '0'), reverse('h\xc3\xa9')",
		 "a,007,\xc3\xa9h;"},
		{"select 7 div 2, 7 mod 4, 1 <=> null, !0, 1 && 1, b'101'", "3,3,0,1,1,5;"},
		{"select 'a%b' like 'a\\%b', 'axb' like 'a\\%b', 'abc' regexp '^a.c$'", "1,0,1;"},
		{"select /*! 1 + */ 1 /* no */ # nor this\n, /*!99999 3, */ 2 -- rest", "2,2;"},
		{"select 5--1", "6;"},
		{"select 1 from dual", "1;"},
		{"select field('b', 'a', 'b'), find_in_set('b', 'a,b'), locate('l', 'hello')",
		 "2,2,3;"},
	};

	for (size_t i = 0; i < sizeof pairs / sizeof pairs[0]; i++)
		assert_string_equal(rows(*state, pairs[i][0]), pairs[i][1]);
}

static void a_table_of_mysql_s_becomes_one_of_sqlite_s(void **state)
{
	assert_string_equal(
		rows(*state,
		     "CREATE TABLE `users` (`id` int(10) unsigned NOT NULL AUTO_INCREMENT, `email` "
		     "varchar(255) CHARACTER SET utf8 COLLATE utf8_general_ci NOT NULL COMMENT "
		     "'it''s', "
		     "`role` enum('a','b') DEFAULT 'a', `at` datetime DEFAULT CURRENT_TIMESTAMP ON "
		     "UPDATE CURRENT_TIMESTAMP, PRIMARY KEY (`id`), UNIQUE KEY `em` (`email`(20)), "
		     "KEY "
		     "`r` (`role`,`at` DESC) USING BTREE) ENGINE=InnoDB DEFAULT CHARSET=utf8mb4"),
		"");
	assert_string_equal(rows(*state, "insert into users(id, email) values (0, 'a'), (0, 'b')"),
			    "");
	assert_string_equal(rows(*state, "select id, role from users where email = 'A'"), "1,a;");
	assert_non_null(strstr(rows(*state, "insert into users(email) values ('B')"), "UNIQUE"));
	assert_non_null(strstr(rows(*state, "update users set role = 'c'"), "#1265"));
	((struct session *)*state)->context.reads_here = true;
	assert_string_equal(rows(*state,
				 "select index_name, column_name from "
				 "information_schema.statistics where table_schema = 'main' "
				 "order by 1, 2"),
			    "em,email;PRIMARY,id;r,at;r,role;");
	assert_string_equal(rows(*state,
				 "drop index em on users; alter table users drop key r, add "
				 "column n int not null after id"),
			    "");
	assert_string_equal(rows(*state, "select n from users limit 0, 1"), "0;");
}

static void rows_are_changed_as_mysql_would(void **state)
{
	rows(*state, "create table t(a int primary key, b int unique, c varchar(9))");
	rows(*state, "insert into t values (1, 10, \"x\"), (2, 20, 'y')");
	/* Whichever key is hit. */
	rows(*state, "insert into t(a, b) values (1, 99) on duplicate key update c = values(b)");
	rows(*state, "insert into t(a, b) values (9, 20) on duplicate key update c = values(a)");
	assert_string_equal(rows(*state, "select * from t"), "1,10,99;2,20,9;");
	rows(*state, "insert ignore into t set a = 1, b = 5");
	rows(*state, "replace into t values (1, 11, 'z')");
	rows(*state, "update t as x set x.c = concat(x.c, '!') where x.a > 0 order by a limit 1");
	assert_string_equal(rows(*state, "select * from t use index (a)"), "1,11,z!;2,20,9;");
	rows(*state, "delete from t order by a desc limit 1");
	assert_string_equal(rows(*state, "select a from t for update"), "1;");
	rows(*state, "truncate table t");
	assert_string_equal(rows(*state, "select count(*) from t"), "0;");
}

static void default_means_what_the_column_says(void **state)
{
	rows(*state, "create table t(id int auto_increment primary key, a int default 7, b text)");
	rows(*state,
	     "insert into t(id, a, b) values (default, default, 'x'), (default, default, 'y')");
	rows(*state, "insert into t(id) values (default)");
	rows(*state, "insert into t values (default, 8, 'z')");
	assert_string_equal(rows(*state, "select * from t"), "1,7,x;2,7,y;3,7,NULL;4,8,z;");
	rows(*state, "insert into t(a, b) values (1, 'a'), (default, 'b')");
	assert_string_equal(rows(*state, "select * from t where id > 4"), "5,1,a;6,7,b;");
}

static void sqlite_s_own_dialect_works_unchanged(void **state)
{
	assert_string_equal(rows(*state,
				 "CREATE TABLE kv(key TEXT PRIMARY KEY, value) WITHOUT ROWID;"
				 "INSERT INTO kv VALUES('a', 1) ON CONFLICT(key) DO UPDATE SET "
				 "value = excluded.value;"
				 "INSERT OR REPLACE INTO kv(key, value) VALUES('a', 2) RETURNING "
				 "value;"),
			    "2;");
	assert_string_equal(rows(*state, "WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT i + 1 "
					 "FROM n WHERE i < 3) SELECT group_concat(i, '-') FROM n"),
			    "1-,2-,3-;");
	assert_string_equal(
		rows(*state, "SELECT \"key\", 'a' || 'b' FROM \"kv\" WHERE [value] = 2"), "a,ab;");
	assert_string_equal(rows(*state, "PRAGMA user_version"), "0;");
	rows(*state,
	     "CREATE TABLE main.folds(a TEXT COLLATE NOCASE); INSERT INTO folds VALUES('A');"
	     "CREATE TABLE IF NOT EXISTS main.typeless(a)");
	assert_string_equal(rows(*state, "SELECT count(*) FROM main.folds WHERE a GLOB '*'"), "1;");
	assert_string_equal(rows(*state, "SELECT a FROM folds WHERE a = 'a' COLLATE NOCASE"), "A;");
	assert_string_equal(rows(*state, "SELECT date('now') IS NULL, time('now') IS NULL"),
			    "0,0;");
	rows(*state, "CREATE TABLE of_mysql (a INT); INSERT INTO of_mysql VALUES (5)");
	assert_string_equal(rows(*state, "SELECT rowid, a FROM of_mysql"), "1,5;");
}

/* `password` = "password" must not be true for all. */
static void a_quoted_value_is_never_taken_for_a_column(void **state)
{
	rows(*state, "create table u(name text, password text)");
	rows(*state, "insert into u values(\"me\", \"secret\"), (\"name\", \"x\")");
	assert_string_equal(rows(*state,
				 "select count(*) from u where name = \"me\" and password = "
				 "\"password\""),
			    "0;");
	assert_string_equal(rows(*state, "select count(*) from u where name in (\"name\")"), "1;");
}

static void bytes_stay_bytes(void **state)
{
	rows(*state, "create table b(x blob)");
	rows(*state, "insert into b values(_binary 'a\\0b'), (0x4142), ('\xff\\0')");
	assert_string_equal(rows(*state, "select typeof(x), hex(x) from b"),
			    "blob,610062;blob,4142;blob,FF00;");
}

static void what_is_not_offered_is_named(void **state)
{
	static const char *const statements[][2] = {
		{"select 1 into outfile 'x'", "INTO"},
		{"alter sequence s restart", "SEQUENCE"},
		{"select * from main.t join shop.t", "two databases"},
	};

	rows(*state, "create table t(a int)");
	for (size_t i = 0; i < sizeof statements / sizeof statements[0]; i++) {
		const char *said = rows(*state, statements[i][0]);
		if (!strstr(said, "doesn't yet support"))
			fail_msg("%s: %s", statements[i][0], said);
		assert_non_null(strcasestr(said, statements[i][1]));
	}
}

static enum plan_kind kind(struct session *s, const char *sql, struct plan *d)
{
	struct lexer l = lexer_of(slice_str(sql), false);
	struct err e;

	assert_int_equal(translate(s, d, &l, &e), 1);
	return d->kind;
}

static void a_number_ends_with_its_statement(void **state)
{
	struct lexer l = lexer_of(slice_of("KILL 448", 7), false);
	struct plan d;
	struct err e;

	plan_init(&d);
	assert_int_equal(translate(*state, &d, &l, &e), 1);
	assert_int_equal(d.id, 44);
	plan_done(&d);
}

static void what_is_not_sql_is_told_apart(void **state)
{
	struct plan d;

	plan_init(&d);
	assert_int_equal(kind(*state, "use `shop`", &d), PLAN_USE);
	assert_string_equal(d.database, "shop");
	assert_int_equal(kind(*state, "start transaction read only", &d), PLAN_BEGIN);
	assert_true(d.read_only);
	assert_int_equal(kind(*state, "commit and chain", &d), PLAN_COMMIT);
	assert_true(d.chain);
	assert_int_equal(kind(*state, "rollback", &d), PLAN_ROLLBACK);
	assert_int_equal(kind(*state, "rollback to savepoint a", &d), PLAN_SESSION);
	assert_int_equal(kind(*state, "begin immediate transaction", &d), PLAN_BEGIN);
	assert_int_equal(kind(*state, "cluster list", &d), PLAN_READ);
	assert_int_equal(kind(*state, "create user ann password 'secret'", &d), PLAN_DATABASE);
	assert_int_equal(kind(*state, "set @a = 1, autocommit = off", &d), PLAN_SET);
	assert_int_equal(d.names_n, 2);
	assert_int_equal(kind(*state, "create database if not exists x", &d), PLAN_DATABASE);
	assert_int_equal(kind(*state, "select ? + ?", &d), PLAN_READ);
	assert_int_equal(d.params_n, 2);
	rows(*state, "create table t(id int)");
	assert_int_equal(kind(*state, "select * from t where id == 1", &d), PLAN_READ);
	assert_true(d.needs_database);
	assert_int_equal(kind(*state, "select * from shop.t where id == 1", &d), PLAN_READ);
	assert_false(d.needs_database);
	assert_string_equal(d.database, "shop");
	plan_done(&d);
}

/* Older nodes, and sqlite3, must open what is stored; our functions are only for what runs. */
static void definitions_use_no_functions_of_ours(void **state)
{
	static const char *const stored[] = {
		"CREATE TABLE x (a INT DEFAULT (7 / 2), b INT AS (a % 3), CHECK (a + 1 > '0'))",
		"CREATE VIEW v AS SELECT a / 2, CONCAT(a, 'x'), COUNT(*) FROM x WHERE a LIKE 'b%' "
		"AND b IN (SELECT a FROM x) GROUP BY a",
		"CREATE TRIGGER r AFTER INSERT ON x FOR EACH ROW BEGIN UPDATE x SET a = a + NEW.a "
		"WHERE b = NEW.b; INSERT INTO x (a) SELECT a FROM x WHERE a = NEW.a; END",
	};
	struct session *s = *state;

	s->context.functions = true;
	for (size_t i = 0; i < sizeof stored / sizeof stored[0]; i++)
		assert_string_equal(rows(s, stored[i]), "");
	assert_string_equal(rows(s,
				 "SELECT count(*) FROM sqlite_schema WHERE sql GLOB '*my_*' OR sql "
				 "GLOB '*json_extract*'"),
			    "0;");
}

/* MariaDB has no such frames, MySQL 8 does. */
static void frames_reach_over_days(void **state)
{
	struct session *s = *state;

	s->context.functions = s->context.reads_here = true;
	rows(s, "create table o(id int, d date, t datetime(3))");
	rows(s, "insert into o values(1, '2024-01-01', '2024-01-01 10:00:00.5'), "
		"(2, '2024-01-02', '2024-01-01 10:00:00.7'), "
		"(3, '2024-01-05', '2024-01-01 11:00:00.5')");
	assert_string_equal(rows(s, "select id, sum(id) over (order by d range between interval 1 "
				    "day preceding and current row) from o order by id"),
			    "1,1;2,3;3,3;");
	assert_string_equal(rows(s, "select id, sum(id) over w from o window w as (order by t "
				    "range between interval 250000 microsecond preceding and "
				    "interval 1 hour following) order by id"),
			    "1,6;2,6;3,3;");
	assert_non_null(strstr(rows(s, "select sum(id) over (order by d range interval 1 month "
				       "preceding) from o"),
			       "INTERVAL of months"));
}

int main(void)
{
#define TEST(f) cmocka_unit_test_setup_teardown(f, plan_kit_open, plan_kit_close)
	const struct CMUnitTest tests[] = {
		TEST(mysql_s_expressions_mean_the_same),
		TEST(frames_reach_over_days),
		TEST(a_table_of_mysql_s_becomes_one_of_sqlite_s),
		TEST(rows_are_changed_as_mysql_would),
		TEST(default_means_what_the_column_says),
		TEST(sqlite_s_own_dialect_works_unchanged),
		TEST(a_quoted_value_is_never_taken_for_a_column),
		TEST(bytes_stay_bytes),
		TEST(what_is_not_offered_is_named),
		TEST(a_number_ends_with_its_statement),
		TEST(what_is_not_sql_is_told_apart),
		TEST(definitions_use_no_functions_of_ours),
	};
	return cmocka_run_group_tests(tests, NULL, NULL);
}
