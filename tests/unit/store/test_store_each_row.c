/* Scripts that run once for each queued row, also those that no planner would write. */
#include "tests/unit/kits/store_rig.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdlib.h>

#include <cmocka.h>

#define QUEUE_3_2_1 "SELECT my_queue_begin(1), my_queue(3), my_queue(2), my_queue(1)"

static void allow_time(struct store_options *o)
{
	o->statement_ms_max = 60000;
}

static int set_up(void **state)
{
	struct rig *g = malloc(sizeof *g);

	rig_open(g, allow_time);
	rig_must(g, "CREATE TABLE t(id INTEGER PRIMARY KEY, u UNIQUE)");
	rig_must(g, "INSERT INTO t VALUES(1, 1), (2, 2), (3, 3)");
	g->sql.flags = SQL_COUNT_CHANGED;
	*state = g;
	return 0;
}

static int tear_down(void **state)
{
	rig_close(*state);
	free(*state);
	return 0;
}

#define EACH_ROW_MARK "/*drover:each row*/" /* as release 0.3.0 sends it */

static int run_script(struct rig *g, const char *script)
{
	rig_prepare(g, (const char *const[]){QUEUE_3_2_1, script, NULL});
	return rig_execute(g);
}

/* Both nodes hold the same. */
static void assert_sum(struct rig *g, int64_t sum)
{
	rig_must(g, "SELECT sum(u) FROM t");
	assert_int_equal(rig_value(g).i, sum);
	rig_same(g);
}

static void only_counted_statements_count(void **state)
{
	struct rig *g = *state;

	assert_int_equal(run_script(g, EACH_ROW_MARK
				    "SELECT my_skip() WHERE my_queued(0)=1; "
				    "INSERT INTO t(u) VALUES(100*my_queued(0)); "
				    "UPDATE t SET u=u+1 WHERE id=my_queued(0) AND my_counted(1)"),
			 0);
	assert_int_equal(rig_result(g, 1).changes, 2);
	assert_sum(g, 508);
}

static void an_error_undoes_all_rows(void **state)
{
	struct rig *g = *state;

	assert_int_equal(run_script(g, EACH_ROW_MARK "UPDATE t SET u=9 WHERE id=my_queued(0)"),
			 ERR_SQL);
	assert_sum(g, 6);
}

static void an_ignored_error_undoes_its_statement(void **state)
{
	struct rig *g = *state;

	assert_int_equal(run_script(g, EACH_ROW_MARK
				    "UPDATE t SET u=9 WHERE id>=my_queued(0) AND "
				    "my_counted(1,1062,'UNIQUE constraint failed: t.')"),
			 0);
	assert_sum(g, 12);
}

static void an_error_that_keeps_rows_is_not_ignored(void **state)
{
	struct rig *g = *state;

	assert_int_equal(run_script(g, EACH_ROW_MARK
				    "UPDATE OR FAIL t SET u=9 WHERE "
				    "my_counted(1,1062,'UNIQUE constraint failed: t.')"),
			 ERR_SQL);
	assert_sum(g, 6);
}

static void a_script_is_bounded_by_its_own_queue(void **state)
{
	struct rig *g = *state;

	assert_int_equal(run_script(g, EACH_ROW_MARK "SELECT my_queue(1)"), ERR_SQL);
	assert_int_equal(run_script(g, EACH_ROW_MARK "DROP TABLE t"), ERR_INVALID);
	rig_must(g, QUEUE_3_2_1);
	rig_refused(g, EACH_ROW_MARK "DELETE FROM t", ERR_INVALID, "no rows have been queued");
	assert_sum(g, 6);
}

int main(void)
{
#define TEST(f) cmocka_unit_test_setup_teardown(f, set_up, tear_down)
	const struct CMUnitTest tests[] = {
		TEST(only_counted_statements_count),
		TEST(an_error_undoes_all_rows),
		TEST(an_ignored_error_undoes_its_statement),
		TEST(an_error_that_keeps_rows_is_not_ignored),
		TEST(a_script_is_bounded_by_its_own_queue),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
