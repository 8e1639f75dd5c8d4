/* The parser of MySQL's grammar: the trees that it makes, what it says of errors, its bounds. */
#include "tests/unit/kits/mysql_tree.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define DIRECTORY "tests/data/mysql"

static struct ast_memory memory;
static struct buf text;

static struct parse_options with_modes(unsigned modes)
{
	return (struct parse_options){.modes = modes, .version = 80036};
}

/* The trees of all statements in `sql`, or the error's text. Valid until the next call. */
static const char *parsed(struct slice sql, unsigned modes)
{
	struct parse_options o = with_modes(modes);
	struct ast *statement;
	struct err e = {0};
	size_t at = 0;
	int rc;

	buf_clear(&text);
	while ((rc = parse_statement(sql, &o, &at, &memory, &statement, &e)) == 1) {
		if (text.len)
			buf_printf(&text, ";");
		mysql_tree_dump(statement, &text);
	}
	ast_release(&memory);
	if (rc == 0)
		return buf_str(&text);
	assert_int_equal(rc, e.code);
	const char *near = strstr(e.text, "near '");
	buf_clear(&text);
	buf_printf(&text, "%s", near ? near : e.text);
	return buf_str(&text);
}

static void assert_parsed(const char *sql, unsigned modes, const char *want)
{
	assert_string_equal(parsed(slice_str(sql), modes), want);
}

/* trees.txt has a statement on each line, and its tree on the next one, behind a tab. */
static void statements_have_their_trees(void **state)
{
	FILE *f = fopen(DIRECTORY "/trees.txt", "r");
	char *line = NULL, *sql = NULL;
	size_t size = 0;
	unsigned seen_n = 0;

	(void)state;
	assert_non_null(f);
	while (getline(&line, &size, f) > 0) {
		line[strcspn(line, "\n")] = 0;
		if (line[0] != '\t') {
			free(sql);
			sql = strdup(line);
			continue;
		}
		const char *got = parsed(slice_str(sql), 0);
		if (strcmp(got, line + 1) != 0)
			fail_msg("%s\n is\n%s\n instead of\n%s", sql, got, line + 1);
		seen_n++;
	}
	assert_true(seen_n > 90);
	free(sql);
	free(line);
	fclose(f);
}

static void the_sql_mode_says_what_quotes_and_operators_mean(void **state)
{
	(void)state;
	assert_parsed("SELECT \"a\"", 0, "(select (items 'a'))");
	assert_parsed("SELECT \"a\"", PARSE_ANSI_QUOTES, "(select (items a))");
	assert_parsed("SELECT a || b || c + 1", 0, "(select (items (or a b (+ c 1))))");
	assert_parsed("SELECT a || b || c + 1", PARSE_PIPES_AS_CONCAT,
		      "(select (items (+ (|| a b c) 1)))");
	assert_parsed("SELECT 'a\\'", PARSE_NO_BACKSLASH_ESCAPES, "(select (items 'a\\'))");
	assert_parsed("SELECT NOT a = b", 0, "(select (items (not (= a b))))");
	assert_parsed("SELECT NOT a = b", PARSE_HIGH_NOT_PRECEDENCE,
		      "(select (items (= (not a) b)))");
}

static void errors_are_told_as_mysql_does(void **state)
{
	(void)state;
	assert_parsed("SELEC 1", 0, "near 'SELEC 1' at line 1");
	assert_parsed("SELECT * FROM t WHERE", 0, "near '' at line 1");
	assert_parsed("SELECT 1 FROM ; ", 0, "near '' at line 1");
	assert_parsed("\n\nSELECT\n1 1", 0, "near '1' at line 2");
	assert_parsed("SELECT 'a\nb' x y", 0, "near 'y' at line 1");
	assert_parsed("SELECT 1 -- x\n+", 0, "near '' at line 2");
	assert_parsed("SELECT 1;\n SELEC 2; SELECT 3;\n", 0, "near 'SELEC 2; SELECT 3' at line 1");
	assert_parsed("CREATE TABLE t (a INT,, b INT)", 0, "near ' b INT)' at line 1");
	assert_parsed("SELECT 'abc", 0, "near ''abc' at line 1");
	assert_parsed("SELECT /* abc", 0, "near '/* abc' at line 1");
	/* 80 bytes, but no half character */
	assert_parsed("SELECT 1 1........"
		      "....................................................................éé",
		      0,
		      "near '1........"
		      "....................................................................é' at "
		      "line 1");
}

/* SQLite's own are left to SQLite. */
static void what_only_sqlite_has_is_refused(void **state)
{
	static const char *const own[] = {"PRAGMA table_info(t)",
					  "SELECT [a] FROM t",
					  "SELECT :a",
					  "CREATE TABLE t (a) STRICT",
					  "INSERT OR REPLACE INTO t VALUES (1)",
					  "SELECT * FROM t WHERE a GLOB 'x'",
					  "CREATE VIRTUAL TABLE t USING fts5(a)",
					  "VACUUM"};

	(void)state;
	for (size_t i = 0; i < sizeof own / sizeof own[0]; i++) {
		if (strncmp(parsed(slice_str(own[i]), 0), "near '", 6) != 0)
			fail_msg("%s is parsed", own[i]);
	}
}

static void a_column_is_known_as_it_was_typed(void **state)
{
	static const char sql[] = "SELECT 1; SELECT  a+ 1 , ( b ), COUNT( * ), -c x FROM t";
	static const char *const want[] = {"a+ 1", "( b )", "COUNT( * )", "-c x"};
	struct parse_options o = with_modes(0);
	struct ast *statement;
	size_t at = 0, i = 0;
	struct err e;

	(void)state;
	assert_int_equal(parse_statement(slice_str(sql), &o, &at, &memory, &statement, &e), 1);
	assert_int_equal(parse_statement(slice_str(sql), &o, &at, &memory, &statement, &e), 1);
	for (const struct ast *n = ast_find(statement, AST_ITEMS)->first; n; n = n->next, i++)
		assert_true(slice_eq(slice_of(sql + n->at, n->n), slice_str(want[i])));
	assert_int_equal(i, 4);
	ast_release(&memory);
}

/* `head`, then `part` as often as `n` says */
static struct slice repeated(const char *head, const char *part, size_t n)
{
	static struct buf b;

	buf_done(&b);
	buf_init(&b, 64u << 20);
	buf_printf(&b, "%s", head);
	for (size_t i = 0; i < n; i++)
		buf_append(&b, part, strlen(part));
	return buf_slice(&b);
}

static void assert_too_much(struct slice sql)
{
	const char *got = parsed(sql, 0);

	if (!strstr(got, "too complex"))
		fail_msg("%.60s…: %.200s", (const char *)sql.p, got);
}

static void what_is_nested_too_deeply_is_refused(void **state)
{
	static const char *const parts[] = {"(",
					    "- ",
					    "NOT ",
					    "(SELECT ",
					    "CASE WHEN ",
					    "f(",
					    "1 IN (",
					    "INTERVAL ",
					    "1 IN (SELECT ",
					    "@a := ",
					    "EXISTS (SELECT ",
					    "1 = ANY (SELECT ",
					    "1 + (1 * (",
					    "a MEMBER OF (",
					    "BINARY "};

	(void)state;
	for (size_t i = 0; i < sizeof parts / sizeof parts[0]; i++)
		assert_too_much(repeated("SELECT ", parts[i], 100000));
	assert_too_much(repeated("", "(", 100000));
	assert_too_much(repeated("SELECT * FROM ", "(", 100000));
	assert_too_much(repeated("SELECT * FROM ", "(SELECT * FROM ", 100000));
	assert_too_much(repeated("SELECT * FROM a ", "JOIN a ", 100000));
	assert_too_much(repeated("SELECT * FROM a ", "JOIN a ON 1 ", 100000));
	assert_too_much(repeated("", "WITH a AS (", 100000));
	assert_too_much(repeated("SELECT 1", " + 1", 100000));
	assert_too_much(
		repeated("CREATE TRIGGER g AFTER INSERT ON t FOR EACH ROW ", "BEGIN ", 100000));
	assert_too_much(
		repeated("CREATE TRIGGER g AFTER INSERT ON t FOR EACH ROW ", "IF 1 THEN ", 100000));
}

static void long_lists_are_no_deep_trees(void **state)
{
	(void)state;
	assert_non_null(strstr(parsed(repeated("SELECT 1", " AND 1", 20000), 0), "(and 1 1"));
	assert_non_null(strstr(parsed(repeated("SELECT 1", " UNION SELECT 1", 20000), 0), "union"));
	assert_non_null(strstr(parsed(repeated("INSERT INTO t VALUES (1)", ",(1)", 100000), 0),
			       "(row 1) (row 1)"));
	assert_too_much(repeated("SELECT 1", ",1", AST_NODES_MAX));
}

static int begin(void **state)
{
	(void)state;
	buf_init(&text, 64u << 20);
	return 0;
}

static int end(void **state)
{
	(void)state;
	repeated("", "", 0);
	buf_done(&text);
	return 0;
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(statements_have_their_trees),
		cmocka_unit_test(the_sql_mode_says_what_quotes_and_operators_mean),
		cmocka_unit_test(errors_are_told_as_mysql_does),
		cmocka_unit_test(what_only_sqlite_has_is_refused),
		cmocka_unit_test(a_column_is_known_as_it_was_typed),
		cmocka_unit_test(what_is_nested_too_deeply_is_refused),
		cmocka_unit_test(long_lists_are_no_deep_trees),
	};

	return cmocka_run_group_tests(tests, begin, end);
}
