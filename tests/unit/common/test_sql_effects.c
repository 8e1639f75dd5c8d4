/* The effects of a result, and the released formats that pack facts into a DONE result. */
#include "common/proto/legacy_done.h"
#include "common/proto/record.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>
#include <xxhash.h>

#define BYTES(text) slice_of(text, sizeof text - 1)

static struct buf out;

static int set_up(void **)
{
	buf_init(&out, 4096);
	return 0;
}

static int tear_down(void **)
{
	buf_done(&out);
	return 0;
}

static void assert_written(struct slice wanted)
{
	assert_int_equal(out.len, wanted.n);
	assert_memory_equal(out.data, wanted.p, wanted.n);
	buf_clear(&out);
}

/* A DONE result with 1 change and last_rowid 6, and its effects. */
#define WITH_EFFECTS                  \
	"\0\2\14"                     \
	"\2"                          \
	"\2\4\6\10\12\14\16\20\22\23" \
	"\1"                          \
	"\3"                          \
	"\5\1\125\5\1x"

static void effects_have_the_documented_bytes(void **)
{
	sql_result_done(&out, 1, 6);
	sql_effects_put(&out, &(struct sql_effects){.affected = 1,
						    .inserted = 2,
						    .changed = 3,
						    .deleted = 4,
						    .same = 5,
						    .first_id = 6,
						    .last_id = 7,
						    .changed_id = 8,
						    .generated_id = 9,
						    .given_id = -10,
						    .has_given_id = true,
						    .warnings_n = 3,
						    .warnings = BYTES("\1\125\5\1x")});
	assert_written(BYTES(WITH_EFFECTS));
}

static void effects_belong_to_the_result_before_them(void **)
{
	struct sql_answer a = {.results_n = 3, .results = BYTES("\0\0\0" WITH_EFFECTS "\0\4\0")};
	struct sql_result_cursor cursor;
	struct sql_result r;

	sql_result_cursor_init(&cursor, &a);
	assert_int_equal(sql_result_next(&cursor, &r), 1);
	assert_false(r.has_effects);
	assert_int_equal(sql_result_next(&cursor, &r), 1);
	assert_true(r.has_effects);
	sql_result_done(&out, r.changes, r.last_rowid);
	sql_effects_put(&out, &r.effects);
	assert_written(BYTES(WITH_EFFECTS));
	assert_int_equal(sql_result_next(&cursor, &r), 1);
	assert_true(r.changes == 2 && !r.has_effects && sql_effects_are_empty(&r.effects));
	assert_int_equal(sql_result_next(&cursor, &r), 0);
}

static void rows_examined_follow_a_result_but_do_not_change_its_hash(void **)
{
	const struct slice plain = BYTES(WITH_EFFECTS "\0\4\0"),
			   counted = BYTES(WITH_EFFECTS "\3\11"
							"\0\4\0"
							"\3\200\1");
	struct sql_result r;

	sql_result_examined(&out, 128);
	assert_written(BYTES("\3\200\1"));
	assert_true(sql_first_result(&(struct sql_answer){.results_n = 2, .results = counted}, &r));
	assert_true(r.has_effects && r.examined == 9);
	assert_int_equal(sql_results_hash(plain), XXH3_64bits(plain.p, plain.n));
	assert_int_equal(sql_results_hash(counted), XXH3_64bits(plain.p, plain.n));
}

static void truncated_effects_are_malformed(void **)
{
	struct sql_result r;

	for (size_t n = 4; n < sizeof WITH_EFFECTS - 1; n++)
		assert_false(sql_first_result(
			&(struct sql_answer){.results_n = 1, .results = slice_of(WITH_EFFECTS, n)},
			&r));
}

static void a_sum_keeps_the_first_and_the_last_ids(void **)
{
	const struct sql_effects parts[] = {
		{.affected = 2, .changed = 1, .changed_id = 3, .given_id = 8, .has_given_id = true},
		{.affected = 2, .inserted = 2, .first_id = 5, .last_id = 6, .generated_id = 6},
		{.affected = 1, .inserted = 1, .first_id = 7, .last_id = 7, .generated_id = 7},
		{.same = 4}};
	struct sql_effects sum = {0};

	for (size_t i = 0; i < 4; i++)
		sql_effects_add(&sum, &parts[i]);
	assert_true(sum.affected == 5 && sum.inserted == 3 && sum.changed == 1 && sum.same == 4);
	assert_true(sum.first_id == 5 && sum.last_id == 7 && sum.generated_id == 6);
	assert_true(sum.changed_id == 3 && sum.has_given_id && sum.given_id == 8);
}

static struct sql_effects unpack(int64_t changes, int64_t last_rowid, uint32_t flags, bool given)
{
	return legacy_done_unpack(
		&(struct sql_result){.changes = changes, .last_rowid = last_rowid}, flags, given);
}

static void last_rowid_has_its_released_meanings(void **)
{
	const struct sql_effects inserted = {.inserted = 2, .first_id = 5, .last_id = 6},
				 updated = {.changed = 1, .same = 4, .changed_id = 3};

	assert_int_equal(legacy_done_pack(&inserted, 6, 0), 6);
	assert_int_equal(legacy_done_pack(&inserted, 6, SQL_FIRST_ID), 5);
	assert_int_equal(legacy_done_pack(&updated, 0, 0), -3);
	assert_int_equal(legacy_done_pack(&updated, 40, 0), 40);
	assert_int_equal(legacy_done_pack(&updated, 0, SQL_COUNT_SAME), 4);

	assert_int_equal(unpack(2, 5, SQL_FIRST_ID, false).first_id, 5);
	assert_int_equal(unpack(1, -3, 0, false).last_id, -3);
	assert_int_equal(unpack(2, -3, 0, false).changed_id, 3);
	assert_int_equal(unpack(1, 40, 0, true).given_id, 40);
	assert_false(unpack(1, -3, 0, true).has_given_id);
	assert_int_equal(unpack(1, 4, SQL_COUNT_SAME, false).same, 4);
}

static struct fence_result fence(uint64_t sequence, struct slice stored, struct slice wanted)
{
	uint32_t n = legacy_done_put_fence(&out, sequence, stored);

	assert_written(wanted);
	return legacy_done_get_fence(&(struct sql_answer){.results_n = n, .results = wanted});
}

static void a_fence_has_its_released_results(void **)
{
	struct fence_result f = fence(3, BYTES("\1\1\3\0\0\0"), BYTES("\0\6\2"));

	assert_true(f.sequence == 3 && f.has_response && !f.forgotten_until);
	f = fence(3, BYTES("\2\2\22"), BYTES("\0\6\0"));
	assert_true(f.sequence == 3 && !f.has_response && !f.forgotten_until);
	legacy_done_store_forgotten(&out, 9);
	assert_written(BYTES("\2\0\22"));
	f = fence(0, BYTES("\2\0\22"), BYTES("\0\0\0\0\0\22"));
	assert_true(!f.sequence && !f.has_response && f.forgotten_until == 9);
}

static void a_merge_has_its_released_result(void **)
{
	struct merge_result m;

	assert_int_equal(legacy_done_pack_merge(5, 2), 0x500000002);
	sql_result_done(&out, 70, 0x500000002);
	assert_true(legacy_done_get_merge(
		&(struct sql_answer){.results_n = 1, .results = buf_slice(&out)}, &m));
	assert_true(m.position == 70 && m.merged == 5 && m.listed == 2);
	assert_false(legacy_done_get_merge(&(struct sql_answer){0}, &m));
}

static void a_conflict_has_its_released_response(void **)
{
	struct record_results a;

	record_answer_conflict(&out, 9);
	assert_written(BYTES("\2\1\22"));
	assert_true(record_answer_decode(BYTES("\2\1\22"), &a));
	assert_true(a.conflict_id == 9 && !a.last_rowid);
	assert_true(record_answer_decode(BYTES("\2\2\22"), &a));
	assert_true(!a.conflict_id && a.last_rowid == 9);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)

int main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(effects_have_the_documented_bytes),
		TEST(effects_belong_to_the_result_before_them),
		TEST(rows_examined_follow_a_result_but_do_not_change_its_hash),
		TEST(truncated_effects_are_malformed),
		TEST(a_sum_keeps_the_first_and_the_last_ids),
		TEST(last_rowid_has_its_released_meanings),
		TEST(a_fence_has_its_released_results),
		TEST(a_merge_has_its_released_result),
		TEST(a_conflict_has_its_released_response),
	};
	return cmocka_run_group_tests(tests, NULL, NULL);
}
