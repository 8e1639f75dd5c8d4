#include "common/link/timer.h"

#include "common/clock.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdatomic.h>
#include <unistd.h>

#include <cmocka.h>

static void count(void *ctx)
{
	atomic_fetch_add((atomic_uint *)ctx, 1);
}

static void one_that_is_done_is_not_set_again(void **state)
{
	struct hub_timers ts;
	struct hub_timer gone, other;
	atomic_uint never = 0, fired = 0;

	(void)state;
	assert_int_equal(hub_timers_start(&ts, NULL), 0);
	assert_int_equal(hub_timer_init(&ts, &gone, count, &never, NULL), 0);
	hub_timer_done(&ts, &gone);
	hub_timer_set(&ts, &gone, clock_mono_us());
	/* The others go on. */
	assert_int_equal(hub_timer_init(&ts, &other, count, &fired, NULL), 0);
	hub_timer_set(&ts, &other, clock_mono_us());
	while (atomic_load(&fired) == 0)
		usleep(1000);
	hub_timer_done(&ts, &other);
	hub_timers_stop(&ts);
	assert_int_equal(atomic_load(&never), 0);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(one_that_is_done_is_not_set_again),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
