/* A repository's inventory, against a model that knows for every tick whether it is restorable. */
#include "agent/backup/repository/inventory.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdlib.h>
#include <string.h>
#include <cmocka.h>

#define TICKS 150
#define SEEDS 25

static struct inventory inventory, decoded;

static struct inventory *empty(void)
{
	memset(&inventory, 0, sizeof inventory);
	inventory.groups_n = 1;
	return &inventory;
}

/* The log has one entry per tick. */
static struct inventory_base capture(struct inventory *v, uint64_t tick)
{
	inventory_begin_epoch(v);
	struct inventory_base b = {.epoch = v->epoch, .time_us = tick, .index = {tick}};
	if (!inventory_open_range(v))
		inventory_begin_range(v, &b);
	return b;
}

static void ship(struct inventory *v, uint64_t tick)
{
	struct inventory_range *r = inventory_open_range(v);

	if (r)
		r->until_us = r->shipped[0] = tick;
}

static bool restores(const struct inventory *v, uint64_t tick)
{
	const struct inventory_base *b = NULL;

	if (inventory_find(v, tick, &b, NULL))
		return false;
	assert_in_range(tick, b->index[0], inventory_range_of(v, b)->shipped[0]);
	return true;
}

static const struct inventory *stored(struct inventory *v)
{
	struct buf b;

	buf_init(&b, 1u << 20);
	inventory_encode(v, &b);
	assert_false(inventory_decode(&decoded, slice_of(b.data, b.len - 1)));
	assert_true(inventory_decode(&decoded, buf_slice(&b)));
	buf_done(&b);
	return &decoded;
}

static void run_seed(unsigned seed)
{
	struct inventory *v = empty();
	struct inventory_base uploading = {0};
	bool covered[TICKS] = {false};
	uint64_t retain = 1 + seed * 5, from = 0, until = 0, latest = 0;
	uint64_t uploaded[TICKS] = {0}; /* by the tick of the capture */
	unsigned random = seed;

	v->retain_ms = retain;
	for (uint64_t now = 1; now < TICKS; now++) {
		int action = rand_r(&random) % 12;
		v->running_ms++;
		if (action < 2) {
			uploading = capture(v, now);
		} else if (action < 5 && uploading.epoch) {
			inventory_add_base(v, &uploading);
			uploaded[uploading.time_us] = now;
			from = from ? from : uploading.time_us;
			uploading.epoch = 0;
		} else if (action == 5) {
			inventory_end_range(v, "an outage");
			from = until = uploading.epoch = 0;
		} else {
			ship(v, until = now);
		}
		for (uint64_t t = from; from && t <= until; t++)
			covered[latest = t] = true;
		inventory_expire(v);
		const struct inventory *read = stored(v);
		for (uint64_t t = 1; t <= now; t++) {
			bool promised = covered[t] && (t + retain >= now || t == latest);
			if (restores(read, t) ? !covered[t] : promised)
				fail_msg("seed %u at %d: wrong about %d", seed, (int)now, (int)t);
		}
		if (v->bases_n > 1 && inventory_range_of(v, &v->bases[1]))
			assert_true(uploaded[v->bases[1].time_us] + retain >= now);
	}
}

static void exactly_the_shipped_times_are_restorable_until_they_expire(void **state)
{
	(void)state;
	for (unsigned seed = 0; seed < SEEDS; seed++)
		run_seed(seed);
}

static void a_wrong_wall_clock_does_not_change_when_a_base_expires(void **state)
{
	static const uint64_t wall_us[] = {1000, 1, 1002, 9000000, 1004, 1005, 1006, 1007};
	static const uint64_t oldest_tick[] = {0, 0, 0, 0, 1, 2, 3, 4};
	struct inventory *v = empty();

	(void)state;
	v->retain_ms = 2;
	for (uint64_t tick = 0; tick < sizeof wall_us / sizeof *wall_us; tick++) {
		struct inventory_base b = capture(v, tick);
		b.time_us = wall_us[tick];
		v->running_ms++;
		inventory_add_base(v, &b);
		ship(v, tick);
		inventory_open_range(v)->until_us = wall_us[tick];
		*v = *stored(v);
		inventory_expire(v);
		assert_int_equal(v->bases[0].index[0], oldest_tick[tick]);
	}
}

static void too_many_base_copies_cost_no_restorable_time(void **state)
{
	struct inventory *v = empty();

	(void)state;
	for (uint64_t now = 1; now <= 2 * INVENTORY_BASES_MAX; now++) {
		struct inventory_base b = capture(v, now);
		inventory_add_base(v, &b);
		ship(v, now);
	}
	for (uint64_t t = 1; t <= 2 * INVENTORY_BASES_MAX; t++)
		assert_true(restores(v, t));
}

static void too_many_gaps_cost_the_oldest_range(void **state)
{
	struct inventory *v = empty();

	(void)state;
	for (uint64_t now = 1; now <= INVENTORY_BASES_MAX + 1; now++) {
		struct inventory_base b = capture(v, now);
		inventory_add_base(v, &b);
		ship(v, now);
		inventory_end_range(v, "an outage");
	}
	assert_false(restores(stored(v), 1));
	assert_true(restores(stored(v), 2));
	assert_true(restores(stored(v), INVENTORY_BASES_MAX + 1));
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(exactly_the_shipped_times_are_restorable_until_they_expire),
		cmocka_unit_test(a_wrong_wall_clock_does_not_change_when_a_base_expires),
		cmocka_unit_test(too_many_base_copies_cost_no_restorable_time),
		cmocka_unit_test(too_many_gaps_cost_the_oldest_range),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
