/* Indexes that are built in bulk, against those that SQLite builds. */
#include "agent/store/online/draft.h"
#include "agent/store/sqlite/own_sql.h"
#include "common/mysql/weights.h"
#include "common/prng.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>
#include <math.h>
#include <stdio.h>
#include <stdlib.h>

#define COUNT(array) (sizeof(array) / sizeof *(array))

static struct prng prng;
static struct connection db;
static struct err e;

static int must(int code)
{
	if (code < 0)
		fail_msg("%s", e.text);
	return code;
}

static int64_t number(const char *sql)
{
	int64_t n = 0;

	must(connection_int(&db, sql, 0, &n, &e));
	return n;
}

/* SQLite compares integers with reals as long doubles, which valgrind computes as doubles. There it
 * takes 2^53 + 1 for equal to 2^53. */
static double comparable(double real)
{
	volatile long double odd = 0x1p53;

	odd += 1;
	return odd > 0x1p53 || real < 0x1p53 ? real : 3 * real;
}

/* any_value(): a value of any type, often equal or close to another. */
static void any_value(sqlite3_context *result, int argc, sqlite3_value **argv)
{
	static const char *const parts[] = {"a",  "A", "b",    "Z",    "_",	  " ",	"\t",
					    "\1", "",  "1",    "ä",    "ß",	  "ss", "漢",
					    "😀",  "😁", "\xfe", "\xff", "abcdefgh"};
	static const int64_t integers[] = {INT64_MIN, -2, 0, 1000, INT64_C(1) << 53, INT64_MAX - 2};
	static const double reals[] = {-INFINITY, -1.5,	  -0.0,	  0,	   1e-320,
				       1,	  0x1p53, 0x1p63, INFINITY};
	char text[64];
	int n = 0;
	uint32_t kind = prng_below(&prng, 10);

	(void)argc, (void)argv;
	for (uint32_t left = prng_below(&prng, 7); left > 0; left--) {
		const char *part = parts[prng_below(&prng, COUNT(parts))];
		n += sprintf(text + n, "%s", part) + !*part; /* "" stands for a NUL */
	}
	if (kind == 1)
		sqlite3_result_int64(result, integers[prng_below(&prng, COUNT(integers))] + n % 3);
	else if (kind == 2)
		sqlite3_result_double(result, comparable(reals[prng_below(&prng, COUNT(reals))]));
	else if (kind == 3)
		sqlite3_result_blob(result, text, n, SQLITE_TRANSIENT);
	else if (kind > 3)
		sqlite3_result_text(result, text, n, SQLITE_TRANSIENT);
}

static int set_up(void **state)
{
	(void)state;
	prng = (struct prng){1};
	must(connection_open(
		&db, &(struct connection_options){.path = ":memory:", .statements_max = 8}, &e));
	must(connection_exec(
		&db, "CREATE TABLE t(id INTEGER PRIMARY KEY, a, b, r REAL, g AS (length(a)))", &e));
	return sqlite3_create_function(db.db, "any_value", 0, SQLITE_UTF8, NULL, any_value, NULL,
				       NULL);
}

static int tear_down(void **state)
{
	(void)state;
	connection_close(&db);
	return 0;
}

static void fill(unsigned rows, const char *a)
{
	must(own_sql_run(
		&db, &e,
		"DELETE FROM t; INSERT INTO t WITH RECURSIVE z(i) AS (SELECT 1 UNION ALL SELECT "
		"i + 1 FROM z LIMIT %u) SELECT 3 * i - 50, %s, any_value(), any_value() FROM z",
		rows, a));
}

static int never(void *ctx)
{
	(void)ctx;
	return 0;
}

static int always(void *ctx)
{
	(void)ctx;
	return 1;
}

static void ignore(void *ctx)
{
	(void)ctx;
}

static const struct draft_watch watch = {never, ignore, NULL};

struct build {
	struct buf encoded;
	struct script script;
	struct draft draft;
};

static int build_init(struct build *b, const char *sql)
{
	buf_init(&b->encoded, 1000);
	wire_bytes(&b->encoded, slice_str("t"));
	wire_bytes(&b->encoded, slice_str(sql));
	assert_true(script_decode(&b->script, buf_slice(&b->encoded)));
	must(draft_init(&b->draft, &b->script, &db, NULL, &e));
	return draft_build(&b->draft, &watch, &e);
}

static void build_done(struct build *b)
{
	draft_done(&b->draft);
	buf_done(&b->encoded);
}

/* SQLite's index i must have these entries, in this order. */
static void assert_entries(const struct tree *t, struct row_source got)
{
	sqlite3_stmt *select = NULL;
	struct value x[4], y[4];

	must(tree_prepare(&db, t, "i", TREE_SELECT, &select, &e));
	struct row_source wanted = append_source_of(&db, select);
	while (must(wanted.next(&wanted, x, &e))) {
		assert_int_equal(got.next(&got, y, &e), 1);
		for (uint32_t i = 0; i < t->values_n; i++)
			assert_true(value_eq(&x[i], &y[i]));
	}
	assert_int_equal(got.next(&got, y, &e), 0);
	sqlite3_finalize(select);
}

/* Compares both the sorter's output and the stored tree. Each turn is as short as possible. */
static void check(const char *sql, bool is_simple)
{
	sqlite3_stmt *stored = NULL;
	struct build b;

	must(build_init(&b, sql));
	must(connection_exec(&db, sql, &e));
	const struct tree *t = &b.draft.trees.of[1];
	assert_int_equal(draft_next_tree(&b.draft, &watch, &e), 1);
	assert_int_equal(b.draft.sorter != NULL, is_simple);
	if (is_simple)
		assert_entries(t, sorter_output(b.draft.sorter));
	while (must(draft_next_tree(&b.draft, &watch, &e)))
		while (!must(draft_store(&b.draft, 0, &e)))
			;
	must(tree_prepare(&db, t, t->hidden, TREE_SELECT, &stored, &e));
	assert_entries(t, append_source_of(&db, stored));
	sqlite3_finalize(stored);
	must(tree_exchange(&db, t, &e));
	must(tree_reload(&db, &e));
	must(own_sql_run(&db, &e, "DROP TABLE %s", t->hidden));
	assert_true(number("SELECT integrity_check = 'ok' FROM pragma_integrity_check"));
	build_done(&b);
}

static void check_and_drop(const char *sql, bool is_simple)
{
	check(sql, is_simple);
	must(connection_exec(&db, "DROP INDEX i", &e));
}

static void trees_of_all_sizes_are_complete(void **state)
{
	static const unsigned sizes[] = {0, 1, 63, 64, 65, SORTER_RUN_BYTES / 16};

	(void)state;
	for (size_t i = 0; i < COUNT(sizes); i++) {
		fill(sizes[i], "any_value()");
		check_and_drop("CREATE INDEX i ON t(a DESC, b COLLATE NOCASE)", true);
		check_and_drop("CREATE UNIQUE INDEX i ON t(a, id)", false);
	}
}

static void equal_integers_have_the_order_of_their_rowids(void **state)
{
	(void)state;
	fill(SORTER_RUN_BYTES / 8, "nullif(unicode(hex(any_value())) - 51, 1)");
	check_and_drop("CREATE INDEX i ON t(a DESC)", true);
	must(connection_exec(&db, "UPDATE t SET a = (1 << 51) - id % 7 - 1 WHERE id < 50", &e));
	check_and_drop("CREATE INDEX i ON t(a)", true);
	must(connection_exec(&db, "UPDATE t SET a = (1 << 51) + id % 7 WHERE id % 999 = 0", &e));
	check_and_drop("CREATE INDEX i ON t(a)", true);
}

static void every_collation_has_sqlites_order(void **state)
{
	char sql[100];

	(void)state;
	fill(3000, "any_value()");
	check_and_drop("CREATE INDEX i ON t(a)", true);
	check_and_drop("CREATE INDEX i ON t(a COLLATE nocase, b DESC)", true);
	check_and_drop("CREATE INDEX i ON t(a COLLATE RTRIM)", false);
	for (unsigned w = 0; w < WEIGHTS_END; w++) {
		if (!weights_name(w) || (w >= WEIGHTS_TAILORED && w % 15))
			continue;
		snprintf(sql, sizeof sql, "CREATE INDEX i ON t(a%s)", weights_clause(w));
		check_and_drop(sql, true);
	}
}

static void every_kind_of_key_is_built(void **state)
{
	(void)state;
	fill(1000, "any_value()");
	check_and_drop("CREATE INDEX IF NOT EXISTS main.\"I\" ON t(g, id DESC)", true);
	check_and_drop("CREATE INDEX i ON t(r)", false);
	check_and_drop("CREATE INDEX i ON t(a, hex(b))", false);
	check_and_drop("CREATE INDEX i ON t(a) WHERE b > 0", false);
}

static void long_keys_overflow_in_a_deep_tree(void **state)
{
	(void)state;
	/* Some entries are larger than a block, and one is larger than a run. */
	fill(2500, "printf('%.*c', iif(i = 7, 1200000, iif(i % 100, 900 + i, 20000)), 'x') || "
		   "hex(any_value())");
	check_and_drop("CREATE UNIQUE INDEX i ON t(a, id)", false);
	check("CREATE INDEX i ON t(a)", true);
	assert_true(
		number("SELECT count(*) FROM dbstat WHERE name = 'i' AND pagetype = 'overflow'"));
	assert_true(number("SELECT count(*) FROM dbstat WHERE name = 'i' AND path GLOB '/*/*/*/'"));
}

static void duplicates_fail_a_unique_index(void **state)
{
	struct build b;

	(void)state;
	fill(100, "i % 99");
	assert_true(build_init(&b, "CREATE UNIQUE INDEX i ON t(a)") < 0);
	assert_non_null(strstr(e.text, "UNIQUE"));
	build_done(&b);
}

static void sorting_can_be_stopped(void **state)
{
	struct build b;

	(void)state;
	fill(2000, "i");
	must(build_init(&b, "CREATE INDEX i ON t(a)"));
	assert_int_equal(draft_next_tree(&b.draft, &(struct draft_watch){.stop = always}, &e),
			 ERR_TIMEOUT);
	build_done(&b);
}

static void a_failing_source_is_not_taken_for_its_end(void **state)
{
	sqlite3_stmt *select = NULL;
	uint64_t n = 0;

	(void)state;
	must(connection_prepare(&db, "SELECT json(column1) FROM (VALUES ('1'), ('['))", &select,
				&e));
	struct row_source rows = append_source_of(&db, select);
	assert_int_equal(append_rows(&db, sqlite3_mprintf("t(a)"), &rows, UINT64_MAX, &n, &e),
			 ERR_SQL);
	assert_int_equal(n, 1);
	sqlite3_finalize(select);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)

int main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(trees_of_all_sizes_are_complete),
		TEST(equal_integers_have_the_order_of_their_rowids),
		TEST(every_collation_has_sqlites_order),
		TEST(every_kind_of_key_is_built),
		TEST(long_keys_overflow_in_a_deep_tree),
		TEST(duplicates_fail_a_unique_index),
		TEST(sorting_can_be_stopped),
		TEST(a_failing_source_is_not_taken_for_its_end),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
