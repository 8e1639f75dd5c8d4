/* agent/store/snapshot/keep.h: what a replica with a table filter does not hold is dropped from its
 * files.
 */
#include "agent/store/snapshot/keep.h"
#include "agent/stream/filter.h"

#include "tests/unit/kits/store_rig.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

static bool keeps(void *ctx, struct slice table)
{
	return filter_has_table(ctx, table);
}

static void keep(struct rig *g, const struct stream_names *tables)
{
	struct err e;

	if (store_keep_tables(g->follower, NULL, keeps, (void *)tables, &e))
		fail_msg("%s", e.text);
}

static int64_t count(struct rig *g, const char *sql)
{
	return rig_look(g->follower_dir, RIG_NS, sql);
}

static void only_what_the_filter_has_stays(void **state)
{
	static const struct stream_names tables = {.n = 2, .name = {"T", "ft"}};
	struct rig g;

	(void)state;
	rig_open(&g, NULL);
	rig_must(&g, "CREATE TABLE t(a PRIMARY KEY, b)");
	rig_must(&g, "CREATE TABLE gone(a REFERENCES t(a), b)");
	rig_must(&g, "CREATE TABLE \"odd \"\"name\"(a)");
	rig_must(&g, "CREATE VIEW v AS SELECT * FROM gone");
	rig_must(&g,
		 "CREATE TRIGGER g AFTER INSERT ON t BEGIN INSERT INTO gone VALUES(new.a, 1); END");
	rig_must(&g, "CREATE VIRTUAL TABLE ft USING fts5(body)");
	rig_must(&g, "CREATE VIRTUAL TABLE other USING fts5(body)");
	rig_must(&g, "CREATE INDEX tb ON t(b)");
	rig_must(&g, "INSERT INTO t VALUES(1, 2), (3, 4)");
	rig_must(&g, "INSERT INTO ft VALUES('hello there')");
	rig_must(&g, "INSERT INTO other VALUES('good bye')");
	rig_same(&g);
	/* Again: it changes nothing. */
	for (int i = 0; i < 2; i++) {
		keep(&g, &tables);
		assert_int_equal(count(&g, "SELECT count(*) FROM sqlite_schema WHERE type IN "
					   "('view', 'trigger')"),
				 0);
		assert_int_equal(count(&g,
				       "SELECT count(*) FROM sqlite_schema WHERE type = 'table' "
				       "AND name NOT LIKE 'drover%' AND name NOT LIKE 'sqlite%' "
				       "AND name <> 't' AND name NOT LIKE 'ft%'"),
				 0);
		assert_int_equal(count(&g, "SELECT count(*) FROM sqlite_schema WHERE name = 'tb'"),
				 1);
		assert_int_equal(count(&g, "SELECT sum(a) FROM t"), 4);
		assert_int_equal(count(&g, "SELECT count(*) FROM ft WHERE body MATCH 'hello'"), 1);
		assert_true(count(&g, "SELECT count(*) FROM drover_meta") > 0);
		assert_true(rig_sound(g.follower_dir, RIG_NS));
	}
	rig_close(&g);
}

static void the_store_goes_on_afterwards(void **state)
{
	static const struct stream_names tables = {.n = 1, .name = {"t"}};
	struct rig g;
	struct err e;

	(void)state;
	rig_open(&g, NULL);
	rig_must(&g, "CREATE TABLE t(a INTEGER PRIMARY KEY, b)");
	rig_must(&g, "CREATE TABLE gone(a)");
	rig_must(&g, "INSERT INTO t VALUES(1, 'x')");
	rig_same(&g);
	keep(&g, &tables);
	rig_must(&g, "UPDATE t SET b = 'y'");
	assert_int_equal(store_flush(g.follower, 0, &e), 0);
	assert_int_equal(count(&g, "SELECT count(*) FROM t WHERE b = 'y'"), 1);
	rig_reopen(&g, &g.follower, g.follower_dir);
	keep(&g, &tables);
	assert_int_equal(count(&g, "SELECT count(*) FROM t"), 1);
	rig_close(&g);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(only_what_the_filter_has_stays),
		cmocka_unit_test(the_store_goes_on_afterwards),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
