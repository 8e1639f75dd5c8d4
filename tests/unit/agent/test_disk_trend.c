#include "agent/node/disk_trend.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <string.h>

#include <cmocka.h>

#define MINUTE_MS UINT64_C(60000)

static void steady_use_is_forecast_until_it_ends(void **state)
{
	struct disk_trend t = {0};

	(void)state;
	for (uint64_t m = 0; m < 600; m++)
		assert_int_equal(disk_trend_update(&t, m * MINUTE_MS, (1000 - m) * 6000),
				 m < 30 ? 0 : (1000 - m) * 60 + 1);
	assert_int_equal(disk_trend_update(&t, 600 * MINUTE_MS, 6000000), 0);
}

static void one_import_is_no_trend(void **state)
{
	struct disk_trend t = {0};

	(void)state;
	for (uint64_t m = 0; m < 600; m++)
		assert_int_equal(disk_trend_update(&t, m * MINUTE_MS, m < 100 ? 9000000 : 1000), 0);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(steady_use_is_forecast_until_it_ends),
		cmocka_unit_test(one_import_is_no_trend),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
