#include "console/testing/load/run/deal.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <string.h>
#include <cmocka.h>

#define ROWS 300

static uint64_t random_state = 42;

static uint32_t random_below(uint32_t n)
{
	random_state = random_state * UINT64_C(6364136223846793005) + 1442695040888963407;
	return (uint32_t)(random_state >> 33) % n;
}

/* Returns the most and the least rows that a worker got. */
static void check(const uint64_t *rows_n, uint32_t tables_n, uint32_t workers, uint64_t *ret_most,
		  uint64_t *ret_least)
{
	static unsigned char seen[12][ROWS];
	struct deal_range ranges[12];

	memset(seen, 0, sizeof seen);
	*ret_most = 0;
	*ret_least = UINT64_MAX;
	for (uint32_t w = 1; w <= workers; w++) {
		size_t n = deal_out(rows_n, tables_n, w, workers, ranges);
		uint64_t sum = 0;
		assert_true(n <= tables_n);
		for (size_t i = 0; i < n; i++) {
			assert_true(ranges[i].n > 0);
			assert_true(ranges[i].first + ranges[i].n <= rows_n[ranges[i].table]);
			for (uint64_t k = 0; k < ranges[i].n; k++)
				seen[ranges[i].table][ranges[i].first + k]++;
			sum += ranges[i].n;
		}
		*ret_most = sum > *ret_most ? sum : *ret_most;
		*ret_least = sum < *ret_least ? sum : *ret_least;
	}
	for (uint32_t t = 0; t < tables_n; t++) {
		for (uint64_t k = 0; k < ROWS; k++)
			assert_int_equal(seen[t][k], k < rows_n[t]);
	}
}

static void every_row_is_dealt_exactly_once(void **state)
{
	uint64_t rows_n[12], most, least;

	(void)state;
	for (int round = 0; round < 5000; round++) {
		uint32_t tables_n = 1 + random_below(12), workers = 1 + random_below(40);
		for (uint32_t i = 0; i < tables_n; i++)
			rows_n[i] = random_below(ROWS + 1);
		check(rows_n, tables_n, workers, &most, &least);
		if (workers > tables_n)
			assert_true(most - least <= 1);
	}
}

static void large_tables_go_to_different_workers(void **state)
{
	uint64_t rows_n[] = {10, 300, 20, 290, 30}, most, least;

	(void)state;
	check(rows_n, 5, 2, &most, &least);
	assert_int_equal(most, 330);
	assert_int_equal(least, 320);
}

static void the_largest_numbers_do_not_overflow(void **state)
{
	uint64_t rows_n[] = {UINT64_C(1) << 40, UINT64_C(1) << 40}, end = 0;
	struct deal_range ranges[2];

	(void)state;
	for (uint32_t w = 1; w <= DEAL_WORKERS_MAX; w++) {
		size_t n = deal_out(rows_n, 2, w, DEAL_WORKERS_MAX, ranges);
		for (size_t i = 0; i < n; i++) {
			assert_int_equal(ranges[i].table * rows_n[0] + ranges[i].first, end);
			end += ranges[i].n;
		}
	}
	assert_int_equal(end, UINT64_C(2) << 40);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(every_row_is_dealt_exactly_once),
		cmocka_unit_test(large_tables_go_to_different_workers),
		cmocka_unit_test(the_largest_numbers_do_not_overflow),
	};

	return cmocka_run_group_tests_name("deal", tests, NULL, NULL);
}
