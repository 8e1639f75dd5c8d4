/* Requests that need several log entries. */
#include "tests/unit/kits/store_rig.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>
#include <stdlib.h>

#define NUMBERS "WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n WHERE i < 3000) "

static void tune(struct store_options *o)
{
	o->entry_bytes_max = 8000;
	o->write_bytes_max = 4u << 20;
}

static int set_up(void **state)
{
	struct rig *g = *state = malloc(sizeof *g);

	rig_open(g, tune);
	return 0;
}

static int tear_down(void **state)
{
	rig_close(*state);
	free(*state);
	return 0;
}

/* The first try finds out that the request is large. */
static int run_large(struct rig *g, const char *sql)
{
	struct err e;

	g->request.large = false;
	assert_int_equal(rig_run(g, sql), ERR_BUSY);
	assert_true(g->request.large);
	int status = rig_execute(g);
	g->request.large = false;
	assert_int_equal(store_flush(g->leader, 0, &e), 0);
	return status;
}

static void a_follower_gets_the_same_rows(void **state)
{
	static const char *const requests[] = {
		NUMBERS "INSERT INTO parent(v) SELECT i FROM n",
		"INSERT INTO child SELECT id, 'c' || v FROM parent",
		"UPDATE parent SET id = id + 10000",
		"CREATE TABLE copy AS SELECT * FROM child",
		"INSERT INTO words SELECT name || ' word' FROM child",
		"BEGIN; UPDATE copy SET name = 'a'; SAVEPOINT s; DELETE FROM parent; ROLLBACK TO s;"
		"UPDATE copy SET name = 'b' WHERE parent % 2; COMMIT",
		"DELETE FROM parent WHERE id % 10",
	};
	struct rig *g = *state;

	rig_must(g,
		 "CREATE TABLE parent(id INTEGER PRIMARY KEY AUTOINCREMENT, v);"
		 "CREATE TABLE child(parent REFERENCES parent ON UPDATE CASCADE ON DELETE CASCADE,"
		 " name, PRIMARY KEY(parent, name)) WITHOUT ROWID; CREATE TABLE audit(name);"
		 "CREATE TRIGGER gone AFTER DELETE ON child BEGIN INSERT INTO audit "
		 "VALUES(old.name); END; CREATE VIRTUAL TABLE words USING fts5(text)");
	for (size_t i = 0; i < sizeof requests / sizeof requests[0]; i++) {
		size_t before = g->log_n;
		if (run_large(g, requests[i]))
			fail_msg("%s: %s", requests[i], g->request.err.text);
		assert_true(g->log_n > before + 2);
		rig_same(g);
	}
	assert_int_equal(rig_look(g->follower_dir, RIG_NS, "SELECT count(*) FROM audit"), 2700);
}

static void a_failure_leaves_nothing(void **state)
{
	struct rig *g = *state;

	rig_must(g, "CREATE TABLE t(v UNIQUE); INSERT INTO t VALUES(30005)");
	assert_int_equal(run_large(g, NUMBERS "INSERT INTO t SELECT a.i * 10 + b.i FROM n a CROSS "
					      "JOIN (SELECT i FROM n LIMIT 5) b"),
			 ERR_SQL);
	assert_int_equal(run_large(g, NUMBERS "INSERT INTO t SELECT -i FROM n; CREATE TABLE u(v)"),
			 ERR_LIMIT);
	assert_int_equal(run_large(g, NUMBERS "INSERT INTO t SELECT randomblob(2000) FROM n"),
			 ERR_LIMIT);
	rig_same(g);
	assert_int_equal(rig_look(g->leader_dir, RIG_NS, "SELECT count(*) FROM t"), 1);
}

/* As when a restore ends in the middle. */
static void a_rewind_undoes_exactly_the_unfinished_parts(void **state)
{
	struct rig *g = *state;
	struct store *follower = g->follower;
	struct err e;

	rig_must(g, "CREATE TABLE t(v); INSERT INTO t VALUES(0)");
	g->follower = NULL;
	assert_int_equal(run_large(g, NUMBERS "INSERT INTO t SELECT i FROM n"), 0);
	g->follower = follower;
	rig_replay(g, follower, 2, g->log_n - 1);
	assert_true(store_is_unfinished(follower));
	assert_int_equal(store_flush(follower, 0, &e), ERR_BUSY);
	assert_int_equal(store_rewind(follower, &e), 0);
	assert_int_equal(store_applied(follower), 1);
	assert_int_equal(rig_look(g->follower_dir, RIG_NS, "SELECT count(*) FROM t"), 1);
	assert_int_equal(store_apply(follower, 3, 1, buf_slice(&g->log[2].payload), &e),
			 ERR_CORRUPT);
	rig_replay(g, follower, 2, g->log_n);
	rig_same(g);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)

int main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(a_follower_gets_the_same_rows),
		TEST(a_failure_leaves_nothing),
		TEST(a_rewind_undoes_exactly_the_unfinished_parts),
	};
	return cmocka_run_group_tests(tests, NULL, NULL);
}
