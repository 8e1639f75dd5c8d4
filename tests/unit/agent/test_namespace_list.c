/* Namespaces: their statements and their table. */
#include "agent/members/namespace_list.h"

#include "agent/sql/command_namespace.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <cmocka.h>

static void parse(const char *sql, enum namespace_verb verb, bool if_clause, const char *name)
{
	struct namespace_statement s;
	struct err e;

	assert_int_equal(namespace_parse(slice_str(sql), &s, &e), 0);
	assert_int_equal(s.verb, verb);
	assert_int_equal(s.if_clause, if_clause);
	assert_string_equal(s.name, name);
}

static void namespace_statements_are_told_from_other_sql(void **state)
{
	(void)state;
	parse("CREATE NAMESPACE shop", NAMESPACE_CREATE, false, "shop");
	parse("  create -- a tenant\n namespace\tif NOT exists \"Shop-2\" ;", NAMESPACE_CREATE,
	      true, "Shop-2");
	parse("DROP NAMESPACE IF EXISTS a_1;", NAMESPACE_DROP, true, "a_1");
	parse("DROP NAMESPACE a CASCADE", NAMESPACE_DROP, false, "a");
	parse("show namespaces", NAMESPACE_SHOW, false, "");
	parse("CREATE TABLE namespace(x)", NAMESPACE_NONE, false, "");
	parse("SELECT 'CREATE NAMESPACE x'", NAMESPACE_NONE, false, "");
	parse("", NAMESPACE_NONE, false, "");
}

static void malformed_namespace_statements_are_refused_with_a_reason(void **state)
{
	static const char *const bad[] = {
		"CREATE NAMESPACE",
		"CREATE NAMESPACE 1x",
		"CREATE NAMESPACE a b",
		"CREATE NAMESPACE IF EXISTS a",
		"DROP NAMESPACE IF a",
		"CREATE NAMESPACE \"a b\"",
		"CREATE NAMESPACE a; SELECT 1",
		"CREATE NAMESPACE \"../etc\"",
		"SHOW NAMESPACES LIKE",
		"CREATE NAMESPACE a WITH",
		"CREATE NAMESPACE a WITH ()",
		"CREATE NAMESPACE a WITH (USER_SHARDS = 0)",
		"CREATE NAMESPACE a WITH (USER_SHARDS = 33)",
		"CREATE NAMESPACE a WITH (USER_SHARDS = 4294967300)",
		"CREATE NAMESPACE a WITH (USER_SHARDS = 2.5)",
		"CREATE NAMESPACE a WITH (USER_SHARDS = 2, USER_SHARDS = 2)",
		"CREATE NAMESPACE a WITH (CONFLICTS = 'MERGED')",
		"CREATE NAMESPACE a WITH (CONFLICTS = 'MERGE'",
		"CREATE NAMESPACE a WITH (CONFLICTS = 'MERGE') b",
		"CREATE NAMESPACE a WITH (COLOUR = 'RED')",
		"DROP NAMESPACE a WITH (CONFLICTS = 'MERGE')",
		"ALTER NAMESPACE a",
		"CREATE NAMESPACE "
		"aaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaa",
	};
	struct namespace_statement s;
	struct err e;

	(void)state;
	for (size_t i = 0; i < sizeof bad / sizeof *bad; i++) {
		assert_int_equal(namespace_parse(slice_str(bad[i]), &s, &e), ERR_INVALID);
		assert_true(strlen(e.text) > 0);
	}
}

static void assert_options(const char *sql, const char *expected)
{
	struct namespace_statement s;
	struct buf json;
	struct err e;

	assert_int_equal(namespace_parse(slice_str(sql), &s, &e), 0);
	buf_init(&json, 1024);
	namespace_options_encode(&s.options, &json);
	struct namespace_options stored = namespace_options_decode(buf_slice(&json));
	assert_memory_equal(&stored, &s.options, sizeof stored);
	assert_string_equal(namespace_options_text(&stored).text, expected);
	buf_done(&json);
}

static void options_are_parsed_stored_and_shown(void **state)
{
	(void)state;
	assert_options("CREATE NAMESPACE a", "");
	assert_options("create namespace a with(conflicts=merge,user_shards=32);",
		       "USER_SHARDS = 32, CONFLICTS = 'MERGE'");
	assert_options("ALTER NAMESPACE a SET (FEED_ROWS = 'full', ACCESS = 'READ_WRITE')",
		       "FEED_ROWS = 'FULL'");
	assert_options("ALTER NAMESPACE a SET (CONFLICTS = 'STRICT')", "CONFLICTS = 'STRICT'");
}

static void count_gone(void *ctx, const struct namespace_list_row *row)
{
	assert_string_equal(row->name, "shop");
	++*(int *)ctx;
}

static void a_dropped_namespace_is_told_and_remembered_as_dropped(void **state)
{
	struct namespace_list_row rows[] = {{1, 1, "main", {0}}, {2, 2, "shop", {0}}}, found;
	struct namespace_list *c;
	struct err e;
	int gone = 0;

	(void)state;
	assert_int_equal(namespace_list_new(&c, 2, &e), 0);
	assert_int_equal(namespace_list_group(c, 1), 1);
	assert_int_equal(namespace_list_group(c, 2), 2);
	assert_int_equal(namespace_list_group(c, 3), 1);
	assert_int_equal(namespace_list_set(c, rows, 2, 2, 5, count_gone, &gone, &e), 0);
	assert_true(namespace_list_find(c, slice_str("SHOP"), &found));
	assert_int_equal(found.id, 2);
	assert_true(namespace_list_find(c, slice_str(""), &found));
	assert_int_equal(found.id, 1);
	assert_false(namespace_list_dropped(c, 2));
	assert_int_equal(namespace_list_set(c, rows, 1, 2, 6, count_gone, &gone, &e), 0);
	assert_int_equal(gone, 1);
	assert_false(namespace_list_find(c, slice_str("shop"), &found));
	assert_true(namespace_list_dropped(c, 2));
	assert_false(namespace_list_dropped(c, 3));
	namespace_list_free(c);
}

static void note_gone(void *ctx, const struct namespace_list_row *row)
{
	*(uint64_t *)ctx = *(uint64_t *)ctx * 10 + row->id;
}

static void what_came_and_went_between_two_looks_is_told_too(void **state)
{
	struct namespace_list_row rows[] = {
		{1, 1, "main", {0}}, {3, 1, "shop", {0}}, {6, 2, "late", {0}}};
	struct namespace_list *c;
	struct err e;
	uint64_t gone = 0;

	(void)state;
	assert_int_equal(namespace_list_new(&c, 2, &e), 0);
	assert_int_equal(namespace_list_set(c, rows, 2, 4, 5, note_gone, &gone, &e), 0);
	assert_int_equal(gone, 24);
	assert_true(namespace_list_dropped(c, 4));
	gone = 0;
	assert_int_equal(namespace_list_set(c, rows, 3, 7, 9, note_gone, &gone, &e), 0);
	assert_int_equal(gone, 57);
	assert_false(namespace_list_dropped(c, 8));
	/* A store that was rewound shows an older state: nothing is gone. */
	gone = 0;
	assert_int_equal(namespace_list_set(c, rows, 1, 1, 8, note_gone, &gone, &e), 0);
	assert_int_equal(gone, 0);
	assert_false(namespace_list_dropped(c, 6));
	namespace_list_free(c);
}

/* More are found as the few are: by name without regard to case, and by id. */
static void each_of_thousands_is_found(void **state)
{
	static struct namespace_list_row rows[NAMESPACE_LIST_MAX];
	struct namespace_list_row found;
	struct namespace_list *c;
	struct err e;
	char name[SQL_NAMESPACE_MAX];
	uint64_t gone = 0;

	(void)state;
	assert_int_equal(namespace_list_new(&c, 2, &e), 0);
	assert_false(namespace_list_find(c, slice_str("main"), &found));
	for (unsigned i = 0; i < NAMESPACE_LIST_MAX; i++) {
		rows[i].id = i + 1;
		snprintf(rows[i].name, sizeof rows[i].name, i % 2 ? "Tenant%u" : "shop-%u", i);
	}
	assert_int_equal(namespace_list_set(c, rows, NAMESPACE_LIST_MAX, NAMESPACE_LIST_MAX, 5,
					    note_gone, &gone, &e),
			 0);
	for (unsigned i = 0; i < NAMESPACE_LIST_MAX; i++) {
		snprintf(name, sizeof name, i % 2 ? "tENANT%u" : "SHOP-%u", i);
		assert_true(namespace_list_find(c, slice_str(name), &found));
		assert_int_equal(found.id, i + 1);
		assert_true(namespace_list_name(c, i + 1, name, sizeof name));
		assert_string_equal(name, rows[i].name);
	}
	assert_false(namespace_list_find(c, slice_str("shop-"), &found));
	assert_false(namespace_list_find(c, slice_of("shop-0\0", 7), &found));
	assert_false(namespace_list_name(c, NAMESPACE_LIST_MAX + 1, name, sizeof name));
	assert_int_equal(gone, 0);
	namespace_list_free(c);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(namespace_statements_are_told_from_other_sql),
		cmocka_unit_test(malformed_namespace_statements_are_refused_with_a_reason),
		cmocka_unit_test(options_are_parsed_stored_and_shown),
		cmocka_unit_test(a_dropped_namespace_is_told_and_remembered_as_dropped),
		cmocka_unit_test(what_came_and_went_between_two_looks_is_told_too),
		cmocka_unit_test(each_of_thousands_is_found),
	};
	return cmocka_run_group_tests_name("namespace list", tests, NULL, NULL);
}
