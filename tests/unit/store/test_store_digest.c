/* Digests of tables, and of some of them: what a filtered replica is compared by. */
#include "agent/store/rows/digest.h"

#include "tests/unit/kits/store_bench.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define TABLES_MAX 16

struct seen {
	char hex[33];
	size_t n;
	char names[TABLES_MAX][32];
	char hexes[TABLES_MAX][33];
};

static void digest(struct store_bench *b, uint64_t ns, struct seen *ret)
{
	struct reader_options o = {.statements_max = 8, .connections_max = 1};
	struct reader *r;
	struct reader_snapshot *s;
	uint64_t applied;
	struct err e;
	int more;

	memset(ret, 0, sizeof *ret);
	bench_flush(b);
	assert_int_equal(reader_new(&r, &o, &e), 0);
	int code = reader_snapshot_open(r, b->dir, ns, &s, &applied, &e);
	if (code)
		fail_msg("%s", e.text);
	while ((more = reader_snapshot_digest(s, 0, ret->hex, &e)) == 1)
		;
	assert_int_equal(more, 0);
	const struct digest_table *tables = reader_snapshot_tables(s, &ret->n);
	assert_true(ret->n <= TABLES_MAX);
	for (size_t i = 0; i < ret->n; i++) {
		snprintf(ret->names[i], sizeof ret->names[i], "%s", tables[i].name);
		strcpy(ret->hexes[i], tables[i].hex);
	}
	reader_snapshot_free(s);
	reader_free(r);
}

static const char *of(const struct seen *s, const char *name)
{
	for (size_t i = 0; i < s->n; i++)
		if (strcmp(s->names[i], name) == 0)
			return s->hexes[i];
	return "";
}

static void each_table_has_its_own(void **state)
{
	struct store_bench *b = *state;
	struct seen before, after;

	bench_put(b, 1, "CREATE TABLE b(x INTEGER PRIMARY KEY AUTOINCREMENT, y)");
	bench_put(b, 1, "CREATE TABLE a(x TEXT PRIMARY KEY, y) WITHOUT ROWID");
	bench_put(b, 1, "CREATE TABLE c(x)");
	bench_put(b, 1, "INSERT INTO b(y) VALUES(1),(2)");
	bench_put(b, 1, "INSERT INTO a VALUES('k','v')");
	digest(b, 1, &before);
	assert_int_equal(before.n, 3);
	assert_string_equal(before.names[0], "a");
	assert_string_equal(before.names[1], "b");
	assert_string_equal(before.names[2], "c");
	bench_put(b, 1, "UPDATE a SET y='w'");
	digest(b, 1, &after);
	assert_string_not_equal(before.hex, after.hex);
	assert_string_not_equal(of(&before, "a"), of(&after, "a"));
	assert_string_equal(of(&before, "b"), of(&after, "b"));
	assert_string_equal(of(&before, "c"), of(&after, "c"));
}

/* The same rows in a namespace that has other tables too, and other clients' writes. */
static void a_table_is_equal_to_its_like_elsewhere(void **state)
{
	struct store_bench *b = *state;
	struct seen all, some, other;

	for (uint64_t ns = 1; ns <= 2; ns++) {
		bench_put(b, ns, "CREATE TABLE t1(x INTEGER PRIMARY KEY, y)");
		bench_put(b, ns, "INSERT INTO t1 VALUES(1,'a'),(2,x'00'),(3,1.5),(4,NULL)");
	}
	bench_put(b, 1, "CREATE TABLE t2(x)");
	bench_put(b, 1, "INSERT INTO t2 VALUES(1)");
	bench_put(b, 1, "CREATE INDEX i ON t1(y)");
	digest(b, 1, &all);
	digest(b, 2, &some);
	assert_string_not_equal(all.hex, some.hex);
	assert_string_equal(of(&all, "t1"), of(&some, "t1"));
	bench_put(b, 2, "UPDATE t1 SET y='b' WHERE x=1");
	digest(b, 2, &other);
	assert_string_not_equal(of(&all, "t1"), of(&other, "t1"));
}

static void rows_of_one_table_are_not_taken_for_anothers(void **state)
{
	struct store_bench *b = *state;
	struct seen one, two;

	for (uint64_t ns = 1; ns <= 2; ns++)
		bench_put(b, ns, "CREATE TABLE t1(x INTEGER PRIMARY KEY)");
	for (uint64_t ns = 1; ns <= 2; ns++)
		bench_put(b, ns, "CREATE TABLE t2(x INTEGER PRIMARY KEY)");
	bench_put(b, 1, "INSERT INTO t1 VALUES(1)");
	bench_put(b, 2, "INSERT INTO t2 VALUES(1)");
	digest(b, 1, &one);
	digest(b, 2, &two);
	assert_string_not_equal(one.hex, two.hex);
	assert_string_equal(of(&one, "t1"), of(&two, "t2"));
}

static void full_text_tables_show_by_their_shadows(void **state)
{
	struct store_bench *b = *state;
	struct seen all;

	bench_put(b, 1, "CREATE VIRTUAL TABLE f USING fts5(x)");
	bench_put(b, 1, "INSERT INTO f VALUES('heron')");
	digest(b, 1, &all);
	assert_string_equal(of(&all, "f"), "");
	assert_int_equal(strlen(of(&all, "f_content")), 32);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
#define T(f) cmocka_unit_test_setup_teardown(f, bench_set_up, bench_tear_down)
		T(each_table_has_its_own),
		T(a_table_is_equal_to_its_like_elsewhere),
		T(rows_of_one_table_are_not_taken_for_anothers),
		T(full_text_tables_show_by_their_shadows),
#undef T
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
