/* Numbers of AUTO_INCREMENT that MySQL's clients use up without a row. */
#include "agent/store/transaction/transaction.h"
#include "tests/unit/kits/store_rig.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>

#include <cmocka.h>

#define AS_MYSQL (SQL_COUNT_CHANGED | SQL_FIRST_ID)

static int set_up(void **state)
{
	struct rig *g = malloc(sizeof *g);

	rig_open(g, NULL);
	rig_must(g, "CREATE TABLE t(id INTEGER PRIMARY KEY AUTOINCREMENT, u UNIQUE)");
	g->sql.flags = AS_MYSQL;
	*state = g;
	return 0;
}

static int tear_down(void **state)
{
	rig_close(*state);
	free(*state);
	return 0;
}

/* Inserts one more row and returns its number. Both nodes hold the same, counters included. */
static int64_t next(struct rig *g)
{
	static int u = 1000;
	char text[80];

	snprintf(text, sizeof text, "INSERT INTO t(u) VALUES(%d)", u++);
	rig_must(g, text);
	rig_must(g, "SELECT max(id) FROM t");
	int64_t id = rig_value(g).i;
	rig_same(g);
	return id;
}

static void a_failed_insert_takes_its_numbers(void **state)
{
	struct rig *g = *state;

	rig_must(g, "INSERT INTO t(u) VALUES(1), (2)");
	rig_refused(g, "INSERT INTO t(u) VALUES(1)", ERR_SQL, "UNIQUE");
	assert_int_equal(next(g), 4);
	rig_refused(g, "INSERT INTO t(u) VALUES(max(1, (2))), (7), (8)", ERR_SQL, "UNIQUE");
	assert_int_equal(next(g), 8);
	rig_refused(g, "INSERT INTO t(id, u) VALUES(1, 9)", ERR_SQL, "UNIQUE");
	assert_int_equal(next(g), 9);
	/* Clients of other protocols know SQLite's numbers. */
	g->sql.flags = 0;
	rig_refused(g, "INSERT INTO t(u) VALUES(1)", ERR_SQL, "UNIQUE");
	assert_int_equal(next(g), 10);
}

static void a_query_takes_powers_of_two(void **state)
{
	struct rig *g = *state;

	rig_must(g, "INSERT INTO t(u) SELECT value FROM json_each('[1,2,3,4,5]')");
	assert_int_equal(next(g), 8);
	rig_must(g, "INSERT INTO t(u) SELECT value FROM json_each('[1,2,3]') WHERE 1 ON CONFLICT "
		    "DO UPDATE SET u=excluded.u+100");
	assert_int_equal(next(g), 10);
}

static void rows_that_stay_out_leave_no_gap_before_others(void **state)
{
	struct rig *g = *state;

	rig_must(g, "INSERT INTO t(u) VALUES(1), (2)");
	rig_must(g, "INSERT OR IGNORE INTO t(u, id) VALUES(1, my_number(1, 't')), "
		    "(3, my_number(2, 't')), (2, my_number(3, 't')), (4, my_number(4, 't'))");
	rig_must(g, "SELECT id FROM t WHERE u = 3");
	assert_int_equal(rig_value(g).i, 3);
	rig_must(g, "SELECT id FROM t WHERE u = 4");
	assert_int_equal(rig_value(g).i, 4);
	assert_int_equal(next(g), 7);
	/* With triggers SQLite numbers the rows: it knows them all before it inserts the first. */
	g->sql.flags = 0;
	rig_must(g, "CREATE TRIGGER x AFTER INSERT ON t BEGIN SELECT 1; END");
	g->sql.flags = AS_MYSQL;
	rig_must(g, "INSERT OR IGNORE INTO t(u, id) VALUES(1, my_number(1, 't')), "
		    "(13, my_number(2, 't')), (14, my_number(3, 't'))");
	rig_must(g, "SELECT count(*) FROM t WHERE u IN (13, 14)");
	assert_int_equal(rig_value(g).i, 2);
}

static void step(struct rig *g, enum sql_step which, const char *text)
{
	const char *texts[] = {text, NULL};

	g->sql.client = 5;
	g->sql.transaction = 1;
	g->sql.step = which;
	rig_prepare(g, texts);
	assert_int_equal(rig_execute(g), 0);
	g->sql = (struct sql_request){.flags = AS_MYSQL};
}

static void a_rollback_leaves_a_gap_until_the_counter_is_set(void **state)
{
	struct rig *g = *state;

	step(g, SQL_STEP_FIRST, "INSERT INTO t(u) VALUES(1), (2)");
	assert_int_equal(next(g), 3);
	step(g, SQL_STEP_NEXT, "INSERT INTO t(u) VALUES(5)");
	step(g, SQL_STEP_ROLLBACK, NULL);
	assert_int_equal(next(g), 5);
	rig_refused(g, "INSERT INTO t(u) SELECT u FROM t", ERR_SQL, "UNIQUE");
	rig_must(g, "DELETE FROM t");
	rig_must(g, "DELETE FROM sqlite_sequence");
	assert_int_equal(next(g), 1);
}

#define T(f) cmocka_unit_test_setup_teardown(f, set_up, tear_down)

int main(void)
{
	const struct CMUnitTest tests[] = {
		T(a_failed_insert_takes_its_numbers),
		T(a_query_takes_powers_of_two),
		T(rows_that_stay_out_leave_no_gap_before_others),
		T(a_rollback_leaves_a_gap_until_the_counter_is_set),
	};
	return cmocka_run_group_tests(tests, NULL, NULL);
}
