#include "common/clock.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <cmocka.h>

#define HOUR_US INT64_C(3600000000)
/* Two clocks are not read at one and the same moment; a busy machine can have a long one between.
 */
#define APART_US INT64_C(60000000)

static void steady_time_does_not_follow_a_clock_that_is_set_back(void **state)
{
	(void)state;
	uint64_t before_us = clock_steady_us();
	clock_bend_wall(-HOUR_US);
	assert_true(clock_steady_us() >= before_us);
	clock_bend_wall(0);
	assert_true(clock_steady_us() >= before_us);
}

static void steady_time_follows_a_clock_that_is_set_ahead(void **state)
{
	(void)state;
	uint64_t before_us = clock_steady_us();
	clock_bend_wall(HOUR_US);
	assert_true(clock_steady_us() >= before_us + HOUR_US - APART_US);
	clock_bend_wall(0);
	assert_true(clock_steady_us() >= before_us + HOUR_US - APART_US);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(steady_time_does_not_follow_a_clock_that_is_set_back),
		cmocka_unit_test(steady_time_follows_a_clock_that_is_set_ahead),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
