/* How many rows an online schema change takes in a step while it catches up with writers. */
#include "agent/store/online/change.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

struct steps {
	size_t rows_min, rows_max;
};

/* The sizes that the steps settle at, if each takes step_us and row_us for each of its rows. */
static struct steps settle(struct change_pace *p, uint64_t step_us, uint64_t row_us)
{
	struct steps s = {.rows_min = SIZE_MAX};

	for (int i = 0; i < 100; i++) {
		size_t rows = CHANGE_ROWS_MIN + p->more_rows;
		change_pace_learn(p, step_us + rows * row_us);
		if (i >= 50 && rows < s.rows_min)
			s.rows_min = rows;
		if (i >= 50 && rows > s.rows_max)
			s.rows_max = rows;
	}
	assert_in_range(s.rows_max, CHANGE_ROWS_MIN, CHANGE_ROWS_MAX);
	return s;
}

static void steps_shrink_while_rows_come_from_the_disk(void **state)
{
	struct change_pace p = {0};

	(void)state;
	assert_true(settle(&p, 500, 20).rows_min > CHANGE_ROWS_MAX - CHANGE_ROWS_MIN);
	assert_int_equal(settle(&p, 500, 2000).rows_max, CHANGE_ROWS_MIN);
	assert_true(settle(&p, 500, 20).rows_min > CHANGE_ROWS_MAX - CHANGE_ROWS_MIN);
}

static void a_high_cost_of_every_step_does_not_shrink_them(void **state)
{
	struct change_pace p = {0};

	(void)state;
	assert_true(settle(&p, 3 * CHANGE_STEP_US, 20).rows_min >
		    CHANGE_ROWS_MAX - CHANGE_ROWS_MIN);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(steps_shrink_while_rows_come_from_the_disk),
		cmocka_unit_test(a_high_cost_of_every_step_does_not_shrink_them),
	};
	return cmocka_run_group_tests(tests, NULL, NULL);
}
