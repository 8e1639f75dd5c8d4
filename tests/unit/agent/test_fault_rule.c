/* What faults of a link do to messages: given the times and the seed, always the same. */
#include "agent/net/fault_rule.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <string.h>

#include <cmocka.h>

static struct fault_rule begin(enum fault_kind kind, int64_t amount, uint64_t seed)
{
	struct fault f = {
		.kind = kind, .ways = FAULT_OUT, .for_ms = 1000000, .amount = amount, .seed = seed};
	struct fault_rule r;

	assert_int_equal(fault_check(&f, NULL), 0);
	fault_rule_begin(&r, &f, FAULT_OUT, 1000);
	return r;
}

static struct passage pass(struct fault_rule *r, size_t bytes, uint64_t now_ms)
{
	struct passage p = {1, {now_ms}};

	fault_rule_apply(r, bytes, now_ms, &p);
	return p;
}

static void a_share_is_lost_and_the_seed_says_which(void **state)
{
	struct fault_rule a = begin(FAULT_LOSS, 300, 7), b = begin(FAULT_LOSS, 300, 7),
			  c = begin(FAULT_LOSS, 300, 8);
	unsigned lost = 0, others = 0;

	(void)state;
	for (unsigned i = 0; i < 10000; i++) {
		unsigned n = pass(&a, 10, 1000 + i).n;
		assert_int_equal(n, pass(&b, 10, 1000 + i).n);
		others += n != pass(&c, 10, 1000 + i).n;
		lost += n == 0;
	}
	assert_in_range(lost, 2800, 3200);
	assert_int_equal(a.lost, lost);
	assert_true(others > 0);
}

static void a_delay_varies_but_keeps_the_order(void **state)
{
	struct fault_rule r = begin(FAULT_DELAY, 100, 1);
	uint64_t last_ms = 0;

	(void)state;
	r.fault.spread = 50;
	for (uint64_t now_ms = 1000; now_ms < 3000; now_ms++) {
		struct passage p = pass(&r, 10, now_ms);
		assert_int_equal(p.n, 1);
		assert_in_range(p.at_ms[0], now_ms + 50, now_ms + 150);
		assert_true(p.at_ms[0] >= last_ms);
		last_ms = p.at_ms[0];
	}
}

static void a_narrow_line_carries_one_after_the_other_and_loses_what_waits_too_long(void **state)
{
	struct fault_rule r = begin(FAULT_RATE, 1000, 1);

	(void)state;
	assert_int_equal(pass(&r, 500, 2000).at_ms[0], 2500);
	assert_int_equal(pass(&r, 2000, 2000).at_ms[0], 4500);
	assert_int_equal(pass(&r, 1, 2000).n, 0);
	/* The line has had time to clear. */
	assert_int_equal(pass(&r, 1000, 4000).at_ms[0], 5500);
}

static void a_stall_lets_all_go_at_once(void **state)
{
	struct fault_rule r = begin(FAULT_STALL, 200, 1);

	(void)state;
	assert_int_equal(pass(&r, 1, 1000).at_ms[0], 1200);
	assert_int_equal(pass(&r, 1, 1199).at_ms[0], 1200);
	assert_int_equal(pass(&r, 1, 1200).at_ms[0], 1400);
}

static void a_flapping_line_is_cut_first_and_open_then(void **state)
{
	struct fault_rule r = begin(FAULT_FLAP, 100, 1);

	(void)state;
	assert_int_equal(pass(&r, 1, 1099).n, 0);
	assert_int_equal(pass(&r, 1, 1100).n, 1);
	assert_int_equal(pass(&r, 1, 1200).n, 0);
}

static void copies_come_soon_or_much_later(void **state)
{
	struct fault_rule twice = begin(FAULT_DUPLICATE, 1000, 1);
	struct fault_rule again = begin(FAULT_REPLAY, 1000, 1);

	(void)state;
	struct passage p = pass(&twice, 1, 1000);
	assert_int_equal(p.n, 2);
	assert_int_equal(p.at_ms[0], 1000);
	assert_in_range(p.at_ms[1], 1000, 1020);
	p = pass(&again, 1, 1000);
	assert_int_equal(p.n, 2);
	assert_in_range(p.at_ms[1], 2000, 11000);
}

static void a_rule_is_about_its_types_until_its_time_is_over(void **state)
{
	struct fault_rule r = begin(FAULT_LOSS, 1000, 1);

	(void)state;
	assert_true(fault_rule_applies(&r, FAULT_PING, 1000));
	r.fault.types = 1u << FAULT_VOTE | 1u << FAULT_APPEND;
	assert_true(fault_rule_applies(&r, FAULT_VOTE, 1000));
	assert_false(fault_rule_applies(&r, FAULT_HEARTBEAT, 1000));
	assert_false(fault_rule_applies(&r, FAULT_VOTE, 1001000));
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_share_is_lost_and_the_seed_says_which),
		cmocka_unit_test(a_delay_varies_but_keeps_the_order),
		cmocka_unit_test(
			a_narrow_line_carries_one_after_the_other_and_loses_what_waits_too_long),
		cmocka_unit_test(a_stall_lets_all_go_at_once),
		cmocka_unit_test(a_flapping_line_is_cut_first_and_open_then),
		cmocka_unit_test(copies_come_soon_or_much_later),
		cmocka_unit_test(a_rule_is_about_its_types_until_its_time_is_over),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
