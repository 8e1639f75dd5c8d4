/* Values as MySQL's columns store them, and the SQL that changes of rows become. */
#include "agent/planner/planner.h"
#include "common/mysql/parse/parse.h"
#include "common/mysql/stored.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

struct example {
	const char *type, *in; /* a number if it begins with # */
	const char *out;
	unsigned fault;
};

static const struct example examples[] = {
	{"int", "12", "12", 0},
	{"int", " 12 ", "12", 0},
	{"int", "1.7", "2", 0},
	{"int", "1e3", "1000", 0},
	{"int", "abc", "0", 1366},
	{"int", "", "0", 1366},
	{"int", "12abc", "12", 1265},
	{"int", "99999999999999999999", "2147483647", 1264},
	{"int", "#2147483648", "2147483647", 1264},
	{"tinyint unsigned", "#-1", "0", 1264},
	{"bigint unsigned", "#9223372036854775807", "9223372036854775807", 0},
	{"bigint unsigned", "9223372036854775808", "\x80", 0},
	{"bigint unsigned", "18446744073709551615", "\xff\xff\xff\xff\xff\xff\xff\xff", 0},
	{"bigint unsigned", "18446744073709551616", "\xff\xff\xff\xff\xff\xff\xff\xff", 1264},
	{"bigint", "-9223372036854775808", "-9223372036854775808", 0},
	{"year", "#24", "2024", 0},
	{"year", "#0", "0", 0},
	{"year", "0", "2000", 0},
	{"year", "#1900", "0", 1264},
	{"bit(4)", "#16", "15", 1406},
	{"decimal(6,2)", "1.005", "1.01", 0},
	{"decimal(6,2)", "1e2", "100", 0},
	{"decimal(6,2)", "9999.995", "9999.99", 1264},
	{"decimal(6,2)", "x", "0", 1366},
	{"decimal(20,6)", "12.5", "12.5", 0},
	{"decimal(22,2)", "12.5", "00000000000000000012.50", 0},
	{"decimal(22,2)", "-12.5", "-jjjjjjjjjjjjjjjjjjih.ej~", 0},
	{"double", "1.5x", "1.5", 1265},
	{"float", "1.1", "1.1", 0},
	{"char(3)", "ab ", "ab", 0},
	{"char(3)", "\xc3\xa4\xc3\xb6\xc3\xbc", "\xc3\xa4\xc3\xb6\xc3\xbc", 0},
	{"varchar(3)", "abc  ", "abc", 0},
	{"varchar(3)", "abcd", "abc", 1406},
	{"varchar(3)", "\xff", "?", 1366},
	{"varchar(3) collate 8", "\xe2\x82\xac\xd0\xb6", "\xe2\x82\xac?", 1366},
	{"varchar(3)", "#12", "12", 0},
	{"date", "2024-01-05 10:11:12", "2024-01-05", 0},
	{"date", "2024-02-30", "0000-00-00", 1292},
	{"datetime", "2024-1-5 1:2:3", "2024-01-05 01:02:03", 0},
	{"datetime", "#20240105", "2024-01-05 00:00:00", 0},
	{"datetime", "2024-01-05T10:11:12.000Z", "2024-01-05 10:11:12", 1292},
	{"datetime(3)", "2024-01-05 10:11:12.98765", "2024-01-05 10:11:12.987", 0},
	{"timestamp", "2040-01-01", "0000-00-00 00:00:00", 1292},
	{"time(2)", "10:11:12.987", "10:11:12.98", 0},
	{"time", "900:00:00", "838:59:59", 1292},
	{"enum('a','b')", "b", "b", 0},
	{"enum('a','b')", "#2", "b", 0},
	{"enum('a','b')", "B", "", 1265},
	{"enum('a','b') ci", "B", "b", 0},
	{"enum('a','it''s')", "it's", "it's", 0},
	{"set('x','y','z')", "z,x", "x,z", 0},
	{"set('x','y','z')", "#6", "y,z", 0},
	{"set('x','y','z')", "x,q", "x", 1265},
	{"json", "{\"a\": 1}", "{\"a\": 1}", 0},
	{"json", "{a", "{a", 4025},
};

static void columns_take_values_as_mysql_does(void **state)
{
	(void)state;
	for (size_t i = 0; i < sizeof examples / sizeof examples[0]; i++) {
		const struct example *x = &examples[i];
		struct stored_column *c = stored_column_new(slice_str(x->type));
		struct value in = x->in[0] == '#' ? value_int(strtoll(x->in + 1, NULL, 10))
						  : value_text(slice_str(x->in));
		struct stored_fault fault;
		char number[STORED_SHOWN_MAX], shown[128];
		struct buf room;
		buf_init(&room, 1024);
		assert_true(c->sound);
		struct value v = stored_value(&c->type, in, false, &room, &fault);
		struct slice text = stored_shown(v, number);
		snprintf(shown, sizeof shown, "%.*s", (int)text.n, (const char *)text.p);
		if (strcmp(shown, x->out) != 0 || fault.number != x->fault)
			fail_msg("%s of '%s' is '%s', error %u", x->type, x->in, shown,
				 fault.number);
		buf_done(&room);
		free(c);
	}
}

static void a_legacy_column_caps_a_huge_number_as_older_nodes_do(void **state)
{
	struct my_type type = {.base = MY_DECIMAL, .length = 60, .legacy = true};
	struct stored_fault fault;
	struct buf capped, wanted;

	(void)state;
	buf_init(&capped, 1024);
	buf_init(&wanted, 1024);
	struct value a =
		stored_value(&type, value_text(slice_str("-1e70")), false, &capped, &fault);
	assert_int_equal(fault.number, 1264);
	struct value b =
		stored_value(&type, value_text(slice_str("-1e54")), false, &wanted, &fault);
	assert_int_equal(fault.number, 0);
	assert_int_equal(a.type, VALUE_TEXT);
	assert_true(slice_eq(a.s, b.s));
	buf_done(&capped);
	buf_done(&wanted);
}

/* --- statements --- */

static struct catalog catalog;

static const struct catalog *catalog_of(void *ctx, const char *database)
{
	(void)ctx;
	(void)database;
	return &catalog;
}

static void define(const char *sql)
{
	static struct catalog_table table;
	struct parse_options o = {.version = LEXER_VERSION};
	struct ast *x;
	struct err e = {0};
	size_t at = 0;

	assert_int_equal(parse_statement(slice_str(sql), &o, &at, &catalog.memory, &x, &e), 1);
	if (my_table_create(x, slice_str(sql), COLLATION_UTF8MB4_BIN, &catalog.memory, &table.table,
			    &e))
		fail_msg("%s", e.text);
	table.ours = true;
	catalog.tables = &table;
	catalog.tables_n = 1;
}

/* What the statement becomes, or its error. */
static const char *planned(const char *sql)
{
	static char text[2048];
	struct variables v;
	struct plan d;
	struct err e = {0};
	struct plan_session session = {.database = "main", .variables = &v, .functions = true};
	struct plan_context c = {.session = &session, .catalog = catalog_of};
	size_t at = 0;

	variables_init(&v);
	plan_init(&d);
	int rc = plan_next(&d, slice_str(sql), &at, &c, &e);
	struct slice out = rc == PLAN_DONE
				   ? plan_statement(&d, 0)
				   : slice_str(condition_print(&e, (char[CONDITION_BYTES_MAX]){0}));
	snprintf(text, sizeof text, "%.*s", rc == PLAN_NOT ? 0 : (int)out.n, (const char *)out.p);
	plan_done(&d);
	variables_done(&v);
	return text;
}

static void plain_inserts_stay_plain(void **state)
{
	(void)state;
	define("CREATE TABLE t(id INT AUTO_INCREMENT PRIMARY KEY, a TINYINT NOT NULL DEFAULT 7, b "
	       "VARCHAR(3), d DATETIME, u INT UNIQUE, e ENUM('x','y') NOT NULL, n INT NOT NULL)");
	assert_string_equal(
		planned("INSERT INTO t(id,a,b,n) VALUES(0,'1','x',3),(5,DEFAULT,NULL,4)"),
		"INSERT INTO `t`(`id`,`a`,`b`,`n`,`e`)VALUES(NULL,1,'x',3,'x'),(5,7,"
		"NULL,4,'x')");
	assert_string_equal(planned("INSERT INTO t SET n = 1.5, d = 20240105"),
			    "INSERT INTO `t`(`n`,`d`,`e`)VALUES(2,'2024-01-05 00:00:00','x')");
	assert_string_equal(planned("INSERT INTO t(n,a) VALUES(1,1),(2,300)"),
			    "#1264/22003 Out of range value for column 'a' at row 2");
	assert_string_equal(planned("INSERT INTO t(a) VALUES(1)"),
			    "#1364/HY000 Field 'n' doesn't have a default value");
	assert_string_equal(planned("INSERT IGNORE INTO t(n,a) VALUES('x',300)"),
			    "INSERT OR IGNORE INTO `t`(`n`,`a`,`e`)VALUES(0,127,'x')");
	assert_string_equal(planned("INSERT INTO t(n,n) VALUES(1,1)"),
			    "#1110/42000 Column 'n' specified twice");
	assert_string_equal(planned("INSERT INTO t(n) VALUES(1,1)"),
			    "#1136/21S01 Column count doesn't match value count at row 1");
	assert_string_equal(
		planned("INSERT INTO t(u,n) VALUES(1,1) ON DUPLICATE KEY UPDATE n=5,a='6'"),
		"INSERT INTO `t`(`u`,`n`,`e`)VALUES(1,1,'x') ON CONFLICT(`id`) DO UPDATE SET "
		"`a`=6,`n`=5 ON CONFLICT DO UPDATE SET `a`=6,`n`=5");
	ast_release(&catalog.memory);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(columns_take_values_as_mysql_does),
		cmocka_unit_test(a_legacy_column_caps_a_huge_number_as_older_nodes_do),
		cmocka_unit_test(plain_inserts_stay_plain),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
