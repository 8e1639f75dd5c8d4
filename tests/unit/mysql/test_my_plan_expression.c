/* MySQL's expressions, planned with the types of a table's columns: what they say in SQLite, and
 * what they answer there. tests/e2e/mysql/mysql_expressions.t compares more with a MariaDB. */
#include "agent/planner/planner.h"
#include "agent/store/functions/functions.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>
#include <stdlib.h>
#include <string.h>

static struct my_column columns[] = {
	{.name = {(const uint8_t *)"id", 2}, .flags = MY_NOT_NULL | MY_FIRST_IN_KEY},
	{.name = {(const uint8_t *)"price", 5}},
	{.name = {(const uint8_t *)"name", 4}, .flags = MY_FIRST_IN_KEY},
	{.name = {(const uint8_t *)"title", 5}},
	{.name = {(const uint8_t *)"at", 2}, .flags = MY_FIRST_IN_KEY},
	{.name = {(const uint8_t *)"size", 4}},
};

static const char table_sql[] =
	"CREATE TABLE t(id INTEGER PRIMARY KEY, price DECIMAL(10,2), name TEXT, title TEXT COLLATE "
	"NOCASE, at DATETIME, size TEXT); CREATE INDEX n ON t(name); CREATE INDEX a ON t(at);"
	"INSERT INTO t VALUES(1, 1.5, 'abc', '\xc3\x89t\xc3\xa9', '2024-01-05 10:11:12', 'small'),"
	"(2, 10, '12x', 'ETE', '2024-02-29 00:00:00', 'large')";

struct session {
	struct variables variables;
	struct plan_session context;
	struct catalog catalog;
	struct catalog_table table;
	sqlite3 *db;
};

static const struct catalog *catalog(void *ctx, const char *database)
{
	(void)database;
	return &((struct session *)ctx)->catalog;
}

static void type_columns(void)
{
	static const struct slice sizes[] = {{(const uint8_t *)"small", 5},
					     {(const uint8_t *)"large", 5}};

	columns[0].type = my_type(MY_INT);
	columns[1].type = my_type(MY_DECIMAL);
	columns[1].type.scale = 2;
	columns[2].type = columns[3].type = my_type(MY_VARCHAR);
	columns[3].type.collation = COLLATION_GENERAL_CI;
	columns[4].type = my_type(MY_DATETIME);
	columns[5].type = my_type(MY_ENUM);
	columns[5].type.values = sizes;
	columns[5].type.values_n = 2;
}

static int open_session(void **state)
{
	struct session *s = calloc(1, sizeof *s);

	type_columns();
	variables_init(&s->variables);
	s->context = (struct plan_session){.database = "main",
					   .cipher = "",
					   .user = "me@localhost",
					   .connection = 7,
					   .variables = &s->variables,
					   .functions = true,
					   .reads_here = true};
	s->table = (struct catalog_table){
		.table = {.name = slice_str("t"), .columns = columns, .columns_n = 6},
		.ours = true};
	s->catalog = (struct catalog){.database = "main", .tables = &s->table, .tables_n = 1};
	*state = s;
	return sqlite3_open(":memory:", &s->db) || functions_register(s->db, NULL) ||
	       sqlite3_exec(s->db, table_sql, NULL, NULL, NULL);
}

static int close_session(void **state)
{
	struct session *s = *state;

	variables_done(&s->variables);
	sqlite3_close(s->db);
	free(s);
	return 0;
}

static void run(struct session *s, struct slice sql, struct buf *ret)
{
	sqlite3_stmt *stmt = NULL;
	int rc = sqlite3_prepare_v2(s->db, (const char *)sql.p, (int)sql.n, &stmt, NULL);

	while (rc == SQLITE_OK && sqlite3_step(stmt) == SQLITE_ROW) {
		for (int i = 0; i < sqlite3_column_count(stmt); i++) {
			const char *text = (const char *)sqlite3_column_text(stmt, i);
			buf_printf(ret, "%s%s", i ? "," : "", text ? text : "NULL");
		}
		buf_append(ret, ";", 1);
	}
	if (sqlite3_errcode(s->db) != SQLITE_DONE && sqlite3_errcode(s->db) != SQLITE_OK)
		buf_printf(ret, "[%s]", sqlite3_errmsg(s->db));
	sqlite3_finalize(stmt);
}

/* The planned statement itself, or its rows, or the error. */
static const char *planned(struct session *s, const char *mysql, bool rows)
{
	static struct buf out;
	struct plan_context c = {.session = &s->context, .catalog = catalog, .ctx = s};
	struct plan d;
	size_t at = 0;
	struct err e;

	buf_done(&out);
	buf_init(&out, 1 << 20);
	plan_init(&d);
	int rc = plan_next(&d, slice_str(mysql), &at, &c, &e);
	if (rc != PLAN_DONE)
		buf_printf(&out, "%s",
			   rc < 0 ? condition_print(&e, (char[CONDITION_BYTES_MAX]){0})
				  : "[not planned]");
	else if (rows)
		run(s, plan_statement(&d, 0), &out);
	else
		buf_append(&out, d.sql.data, d.sql.len);
	plan_done(&d);
	return buf_str(&out);
}

static void answers(struct session *s, const char *const (*pairs)[2], size_t n)
{
	for (size_t i = 0; i < n; i++)
		assert_string_equal(planned(s, pairs[i][0], true), pairs[i][1]);
}
#define ANSWERS(s, pairs) answers(s, pairs, sizeof pairs / sizeof pairs[0])

static void values_are_compared_by_their_types(void **state)
{
	static const char *const pairs[][2] = {
		{"select id from t where id = '2abc'", "2;"},
		{"select id from t where name = 12", "2;"},
		{"select id from t where name in ('abc', 12) order by id", "1;2;"},
		{"select id from t where at = '2024-1-5T10:11:12'", "1;"},
		{"select id from t where at = 20240229", "2;"},
		{"select id from t where title = 'ete' order by id", "1;2;"},
		{"select id from t where name = 'ABC'", ""},
		{"select id from t where size > 1", "2;"},
		{"select id from t order by size desc", "2;1;"},
		{"select 5 = '5abc', 'a ' = 'a', 0x41 = 'A', (1, 2) < (1, 3)", "1,1,1,1;"},
		{"select 3 > any (select id from t), 3 < all (select id from t)", "1,0;"},
	};

	ANSWERS(*state, pairs);
}

static void decimals_keep_their_digits(void **state)
{
	static const char *const pairs[][2] = {
		{"select concat(price), price / 3, 1 / 3 * 3 from t",
		 "1.50,0.5,1.0;10.00,3.333333,1.0;"},
		{"select sum(price), 0.1 + 0.2, 1 + 2 - 0.5 + 1 from t", "11.5,0.3,3.5;"},
	};

	ANSWERS(*state, pairs);
}

static void columns_stand_alone_so_that_indexes_serve(void **state)
{
	static const char *const pairs[][2] = {
		{"select id from t where id = ?", "(`t`.`id`=?1)"},
		{"select id from t where at >= '2024-1-5'", "(`t`.`at`>='2024-01-05 00:00:00')"},
		{"select id from t where name like 'ab%'",
		 "`t`.`name` COLLATE RTRIM>=my_like_start('ab%')"},
		{"select id from t where 5 < id", "(`t`.`id`>5)"},
	};

	for (size_t i = 0; i < sizeof pairs / sizeof pairs[0]; i++)
		assert_non_null(strstr(planned(*state, pairs[i][0], false), pairs[i][1]));
}

static void errors_have_mysql_s_numbers(void **state)
{
	static const char *const pairs[][2] = {
		{"select left('a')", "#1582/42000 Incorrect parameter count in the call to native "
				     "function 'left'"},
		{"select (select id from t)", "[#1242/21000 Subquery returns more than 1 row]"},
		{"select @@no_such", "#1193/HY000 Unknown system variable 'no_such'"},
	};

	ANSWERS(*state, pairs);
}

/* 100,000 values in IN, and a sum of 91. */
static void long_and_deep_expressions_are_planned(void **state)
{
	struct buf b;

	buf_init(&b, 1 << 22);
	buf_printf(&b, "select count(*) from t where id in (0");
	for (int i = 1; i < 100000; i++)
		buf_printf(&b, ",%d", i);
	buf_printf(&b, ")");
	assert_string_equal(planned(*state, buf_str(&b), true), "2;");
	buf_clear(&b);
	buf_printf(&b, "select 1");
	for (int i = 0; i < 90; i++)
		buf_printf(&b, " + 1");
	assert_string_equal(planned(*state, buf_str(&b), true), "91;");
	buf_done(&b);
}

int main(void)
{
#define TEST(f) cmocka_unit_test_setup_teardown(f, open_session, close_session)
	const struct CMUnitTest tests[] = {
		TEST(values_are_compared_by_their_types),	 TEST(decimals_keep_their_digits),
		TEST(columns_stand_alone_so_that_indexes_serve), TEST(errors_have_mysql_s_numbers),
		TEST(long_and_deep_expressions_are_planned),
	};
	return cmocka_run_group_tests(tests, NULL, NULL);
}
