/* Which nodes get copies of a chunk, and which one is asked for it. */
#include "console/fs/distribution.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>

#include <cmocka.h>

#define GIB (UINT64_C(1) << 30)
#define ALL UINT64_MAX

static struct prng seeded(void)
{
	const char *text = getenv("SEED");
	struct prng random = {text ? strtoull(text, NULL, 10) : 1};

	print_message("SEED=%llu\n", (unsigned long long)random.state);
	return random;
}

static void copies_go_where_the_space_is(void **state)
{
	const struct distribution_node nodes[] = {
		{.up = true, .free_bytes = 100 * GIB},
		{.up = true, .free_bytes = 200 * GIB},
		{.up = true, .free_bytes = 700 * GIB},
	};
	struct prng random = seeded();
	unsigned n[3] = {0};

	(void)state;
	for (int i = 0; i < 10000; i++)
		n[distribution_for_copy(nodes, 3, ALL, 0, &random)]++;
	assert_in_range(n[0], 850, 1150);
	assert_in_range(n[1], 1800, 2200);
	assert_in_range(n[2], 6750, 7250);
}

static void copies_go_to_different_zones_that_answer(void **state)
{
	struct distribution_node nodes[] = {
		{.up = true, .free_bytes = GIB, .zone = 7},
		{.up = true, .free_bytes = 900 * GIB, .zone = 7, .near = true},
		{.up = true, .free_bytes = GIB, .zone = 8},
	};
	struct prng random = seeded();

	(void)state;
	assert_int_equal(distribution_for_copy(nodes, 3, ALL, 1 << 0, &random), 2);
	assert_int_equal(distribution_for_copy(nodes, 3, ALL, 1 << 0 | 1 << 2, &random), 1);
	nodes[2].silent = true;
	assert_int_equal(distribution_for_copy(nodes, 3, ALL, 1 << 0, &random), 1);
}

static void one_copy_stays_on_this_machine(void **state)
{
	const struct distribution_node nodes[] = {
		{.up = true, .free_bytes = 900 * GIB},
		{.up = true, .free_bytes = GIB, .near = true},
		{.up = true, .free_bytes = GIB, .near = true},
		{.up = true, .free_bytes = 900 * GIB},
	};
	struct prng random = seeded();
	unsigned others = 0;

	(void)state;
	for (int i = 0; i < 1000; i++) {
		int first = distribution_for_copy(nodes, 4, ALL, 0, &random);
		assert_true(nodes[first].near);
		int second = distribution_for_copy(nodes, 4, ALL, UINT64_C(1) << first, &random);
		assert_int_not_equal(second, first);
		others += !nodes[second].near;
	}
	assert_in_range(others, 980, 1000);
}

static void a_node_that_fails_is_replaced_until_none_is_left(void **state)
{
	const struct distribution_node nodes[] = {
		{.up = false, .free_bytes = 900 * GIB, .near = true},
		{.up = true, .free_bytes = 900 * GIB, .silent = true},
		{.up = true, .free_bytes = GIB},
		{.up = true, .free_bytes = 900 * GIB, .full = true},
		{.up = true},
	};
	struct prng random = seeded();
	uint64_t left = ALL;
	int order[4];

	(void)state;
	for (int i = 0; i < 4; i++) {
		order[i] = distribution_for_copy(nodes, 5, left, 0, &random);
		left &= ~(UINT64_C(1) << order[i]);
	}
	assert_int_equal(order[0] + order[1], 2 + 4);
	assert_int_equal(order[2], 1);
	assert_int_equal(order[3], 0);
	/* The full one is never asked. */
	assert_int_equal(distribution_for_copy(nodes, 5, left, 0, &random), -1);
}

static void reading_prefers_this_machine_if_it_answers(void **state)
{
	struct distribution_node nodes[] = {{.up = true},
					    {.up = true, .near = true, .full = true},
					    {.up = true},
					    {.up = false}};
	struct prng random = seeded();
	unsigned n[4] = {0};

	(void)state;
	for (int i = 0; i < 100; i++)
		assert_int_equal(distribution_for_read(nodes, 4, ALL, &random), 1);
	nodes[1].silent = true;
	for (int i = 0; i < 1000; i++)
		n[distribution_for_read(nodes, 4, ALL, &random)]++;
	assert_in_range(n[0], 400, 600);
	assert_in_range(n[2], 400, 600);
	assert_int_equal(distribution_for_read(nodes, 4, 1 << 1 | 1 << 3, &random), 1);
	assert_int_equal(distribution_for_read(nodes, 4, 1 << 3, &random), 3);
	assert_int_equal(distribution_for_read(nodes, 4, 0, &random), -1);
}

/* Fills the nodes chunk by chunk, always those with the most space: nobody can store more. */
static uint64_t fill(uint64_t *left, unsigned n, unsigned copies)
{
	for (uint64_t chunks = 0;; chunks++) {
		uint64_t used = 0;
		for (unsigned k = 0; k < copies; k++) {
			unsigned most = n;
			for (unsigned i = 0; i < n; i++) {
				if (!(used >> i & 1) && left[i] &&
				    (most == n || left[i] > left[most]))
					most = i;
			}
			if (most == n)
				return chunks;
			used |= UINT64_C(1) << most;
			left[most]--;
		}
	}
}

static void free_space_is_what_can_really_be_stored(void **state)
{
	struct prng random = seeded();

	(void)state;
	for (int round = 0; round < 2000; round++) {
		uint64_t left[8];
		unsigned n = prng_between(&random, 1, 8), copies = prng_between(&random, 1, n);
		for (unsigned i = 0; i < n; i++)
			left[i] = prng_below(&random, 60);
		uint64_t room = distribution_room(left, n, copies);
		assert_int_equal(fill(left, n, copies), room);
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(copies_go_where_the_space_is),
		cmocka_unit_test(copies_go_to_different_zones_that_answer),
		cmocka_unit_test(one_copy_stays_on_this_machine),
		cmocka_unit_test(a_node_that_fails_is_replaced_until_none_is_left),
		cmocka_unit_test(reading_prefers_this_machine_if_it_answers),
		cmocka_unit_test(free_space_is_what_can_really_be_stored),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
