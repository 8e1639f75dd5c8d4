/* The effects that the store adds to the results of statements with TRAIT_EFFECTS. */
#include "tests/unit/kits/store_rig.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

#define WARNS "my_repeat('x', 1e12)" /* NULL, since the result would be too large */

static struct rig rig;

static int set_up(void **)
{
	rig_open(&rig, NULL);
	rig_must(&rig, "CREATE TABLE t(id INTEGER PRIMARY KEY, n)");
	rig_must(&rig, "INSERT INTO t VALUES (1, 0), (2, 5)");
	return 0;
}

static int tear_down(void **)
{
	rig_close(&rig);
	return 0;
}

static void execute(uint64_t sequence, uint32_t traits, const char *first, const char *second)
{
	const struct sql_request head = {
		.flags = SQL_COUNT_CHANGED, .client = 5, .sequence = sequence};
	const struct sql_statement s = {.descriptor = {.kind = SQL_KIND_SQLITE, .traits = traits}};
	struct sql_writer w;

	buf_clear(&rig.message);
	sql_request_begin(&w, &rig.message, &head, 2);
	sql_request_put(&rig.message, &s, slice_str(first));
	sql_request_put(&rig.message, &s, slice_str(second));
	assert_true(sql_request_decode(buf_slice(&rig.message), &rig.sql));
	assert_int_equal(rig_execute(&rig), 0);
}

static void write_and_check(void)
{
	execute(1, TRAIT_EFFECTS, "INSERT INTO t(n) VALUES (5), (" WARNS ") RETURNING id",
		"UPDATE t SET n = my_last_id(5) WHERE id < 4");
	struct sql_effects x = rig_result(&rig, 0).effects;
	assert_true(x.affected == 2 && x.inserted == 2 && !x.has_given_id);
	assert_true(x.first_id == 3 && x.last_id == 4 && x.generated_id == 3);
	assert_int_equal(x.warnings_n, 1);
	assert_true(slice_has(x.warnings, "max_allowed_packet"));
	x = rig_result(&rig, 1).effects;
	assert_true(x.affected == 1 && x.changed == 1 && x.same == 2 && x.changed_id == 1);
	assert_true(x.has_given_id && x.given_id == 5);
	assert_true(!x.inserted && !x.warnings_n && !x.warnings.n);
}

static void a_retry_gets_the_same_effects_from_the_log(void **)
{
	write_and_check();
	rig_same(&rig);
	rig_reopen(&rig, &rig.leader, rig.leader_dir);
	write_and_check();
	assert_false(rig.request.wrote);
}

static void a_query_has_effects_only_if_it_warns(void **)
{
	execute(0, TRAIT_EFFECTS, "SELECT my_space(1e12 + id) FROM t", "SELECT n FROM t");
	assert_int_equal(rig_result(&rig, 0).effects.warnings_n, 2);
	assert_false(rig_result(&rig, 1).has_effects);
}

static void other_statements_get_the_released_results(void **)
{
	execute(1, 0, "INSERT INTO t(n) VALUES (" WARNS ")", "UPDATE t SET n = 1 WHERE id = 2");
	assert_int_equal(rig.request.results.len, 6);
	assert_memory_equal(rig.request.results.data, "\0\2\6\0\2\3", 6);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)

int main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(a_retry_gets_the_same_effects_from_the_log),
		TEST(a_query_has_effects_only_if_it_warns),
		TEST(other_statements_get_the_released_results),
	};
	return cmocka_run_group_tests(tests, NULL, NULL);
}
