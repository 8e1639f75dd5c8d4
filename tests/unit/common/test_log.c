/* What is said again and again is said now and then, with the number left out; parts of the program
 * may be louder or quieter than the rest. */
#include "common/log.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>

static void a_limit_lets_one_through_and_counts_the_rest(void **state)
{
	struct log_limit limit = {0};
	uint64_t left_out = 99;

	(void)state;
	assert_true(log_allowed_every(&limit, 3600000, &left_out));
	assert_int_equal(left_out, 0);
	for (int i = 0; i < 3; i++)
		assert_false(log_allowed_every(&limit, 3600000, &left_out));
	/* An hour later. */
	assert_true(limit.next_ms > 3500000);
	limit.next_ms = 0;
	assert_true(log_allowed_every(&limit, 0, &left_out));
	assert_int_equal(left_out, 3);
	assert_true(log_allowed_every(&limit, 0, &left_out));
	assert_int_equal(left_out, 0);
}

static void a_part_may_be_louder_or_quieter_than_the_rest(void **state)
{
	(void)state;
	log_set_level(LOG_WARN);
	log_set_part(LOG_PART_RAFT, LOG_DEBUG);
	log_set_part(LOG_PART_HTTP, LOG_ERROR);
	assert_true(log_enabled(LOG_DEBUG, "raft"));
	assert_false(log_enabled(LOG_INFO, "store"));
	assert_true(log_enabled(LOG_WARN, "store"));
	assert_false(log_enabled(LOG_WARN, "http"));
	assert_false(log_enabled(LOG_INFO, "main")); /* it has no level of its own */
	log_set_level(LOG_INFO);
	assert_false(log_enabled(LOG_DEBUG, "raft"));
	assert_true(log_enabled(LOG_INFO, "http"));
	assert_true(log_enabled(LOG_INFO, "main"));
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_limit_lets_one_through_and_counts_the_rest),
		cmocka_unit_test(a_part_may_be_louder_or_quieter_than_the_rest),
	};

	return cmocka_run_group_tests_name("log", tests, NULL, NULL);
}
