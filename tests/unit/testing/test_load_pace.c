#include "console/testing/load/pace.h"
#include "console/testing/load/tally.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <cmocka.h>

#define START_US UINT64_C(5000000000)

static void slots_keep_their_distance(void **state)
{
	struct load_pace p;

	(void)state;
	pace_start(&p, 30000, START_US); /* a gap that is no whole number of microseconds */
	for (uint64_t i = 0; i < 30000; i++) {
		uint64_t planned_us = START_US + i * 1000000 / 30000;
		assert_in_range(pace_take(&p), planned_us - 20, planned_us + 1);
	}
	assert_int_equal(pace_behind(&p, START_US + 999000), 0);
}

static void no_slot_is_dropped_however_late(void **state)
{
	struct load_pace p;

	(void)state;
	pace_start(&p, 1000, START_US);
	assert_int_equal(pace_behind(&p, START_US + 3500000), 3500);
	assert_int_equal(pace_take(&p), START_US);
	assert_int_equal(pace_take(&p), START_US + 1000);
	assert_int_equal(pace_behind(&p, START_US + 3500000), 3498);
	pace_skip(&p, START_US + 2000000);
	pace_skip(&p, START_US + 1000000);
	assert_int_equal(pace_take(&p), START_US + 2000000);
}

/* Nothing is started for the 10 s of the run, and the last caller returns 2 s later: the waits are
 * spread evenly from 2 to 12 s. */
static void slots_left_at_the_end_count_with_their_wait(void **state)
{
	static const double rates[] = {100, 7777, 1e9};
	static struct load_tally t;
	static struct hist h;
	struct load_pace p;

	(void)state;
	for (size_t i = 0; i < sizeof rates / sizeof rates[0]; i++) {
		tally_init(&t);
		pace_start(&p, rates[i], START_US);
		pace_abandon(&p, START_US + 10000000, START_US + 12000000, tally_missed, &t);
		tally_latency(&t, &h);
		assert_in_range(t.missed, (uint64_t)rates[i] * 10, (uint64_t)rates[i] * 10 + 1);
		assert_int_equal(h.count, t.missed);
		assert_in_range(hist_percentile(&h, 50), 6930000, 7070000);
		assert_in_range(hist_percentile(&h, 99), 11780000, 12000000);
		assert_int_equal(pace_behind(&p, START_US + 10000000), 0);
		tally_done(&t);
	}
}

static void without_a_rate_nothing_is_planned(void **state)
{
	struct load_pace p;

	(void)state;
	pace_start(&p, 0, START_US);
	assert_false(pace_limits(&p));
	assert_int_equal(pace_behind(&p, START_US + 1000000), 0);
}

static void an_interval_has_its_own_latencies(void **state)
{
	static struct load_tally t;
	static struct hist all, recent;
	struct tally_caller callers[3];
	struct load_counts sum = {0};

	(void)state;
	tally_init(&t);
	for (unsigned i = 0; i < 3; i++) {
		tally_caller_init(&callers[i], i);
		tally_add(&t, &callers[i], &(struct tally_op){.rows = 5, .latency_us = 90000}, 1);
	}
	tally_recent(&t, &all, &recent);
	assert_int_equal(recent.count, 3);
	assert_int_equal(recent.max, 90000);
	tally_add(&t, &callers[1], &(struct tally_op){.status = ERR_BUSY, .again = true}, 2);
	tally_add(&t, &callers[1], &(struct tally_op){.reading = true, .latency_us = 100}, 2);
	tally_add(&t, &callers[2], &(struct tally_op){.reading = true, .latency_us = 300}, 2);
	tally_recent(&t, &all, &recent);
	assert_int_equal(recent.count, 2);
	assert_int_equal(recent.sum, 400);
	assert_int_equal(recent.max, 300);
	assert_int_equal(recent.min, 100);
	for (unsigned i = 0; i < 3; i++)
		tally_sum(&callers[i], &sum);
	assert_int_equal(sum.ok, 5);
	assert_int_equal(sum.rows, 15);
	assert_int_equal(sum.reads, 2);
	assert_int_equal(sum.writes, 3);
	assert_int_equal(sum.failed, 1);
	assert_int_equal(sum.retries, 1);
	tally_done(&t);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(slots_keep_their_distance),
		cmocka_unit_test(no_slot_is_dropped_however_late),
		cmocka_unit_test(slots_left_at_the_end_count_with_their_wait),
		cmocka_unit_test(without_a_rate_nothing_is_planned),
		cmocka_unit_test(an_interval_has_its_own_latencies),
	};

	return cmocka_run_group_tests_name("pace and tally", tests, NULL, NULL);
}
