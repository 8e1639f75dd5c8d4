/* The schedules of fault runs. */
#include "console/testing/check/fault_plan.h"

#include "tests/unit/kits/link_fixture.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define SEEDS 300

static struct fault_plan *plan_of(uint64_t seed, uint32_t duration_ms, uint32_t nodes)
{
	struct fault_plan *plan;

	assert_int_equal(fault_plan_new(&plan, seed, duration_ms, nodes, 3, NULL), 0);
	return plan;
}

static char *all_text(const struct fault_plan *plan)
{
	char *text = calloc(plan->n + 1, 256), line[240];

	for (uint32_t i = 0; i < plan->n; i++) {
		plan_fault_text(&plan->faults[i], line, sizeof line);
		sprintf(text + strlen(text), "%u %s\n", plan->faults[i].at_ms, line);
	}
	return text;
}

static void the_same_seed_gives_the_same_plan(void **state)
{
	(void)state;
	for (uint64_t seed = 0; seed < 20; seed++) {
		struct fault_plan *a = plan_of(seed, 120000, 5), *b = plan_of(seed, 120000, 5);
		assert_int_equal(a->n, b->n);
		assert_memory_equal(a->faults, b->faults, a->n * sizeof *a->faults);
		fault_plan_free(a);
		fault_plan_free(b);
	}
}

/* Runs of one seed are compared across versions and machines: this must not change by accident. */
static void a_seed_means_the_same_for_ever(void **state)
{
	struct fault_plan *plan = plan_of(3, 20000, 5);
	char *text = all_text(plan);

	(void)state;
	assert_string_equal(text, "1113 partition isolate n5 for 0.7 s\n"
				  "3131 pause the leader of group 2 (or n1) for 3.3 s\n"
				  "3817 kill n1 for 3.6 s\n"
				  "8138 inject rate 702648 bytes/s on all links from n1, n3 for "
				  "1.2 s\n"
				  "10862 inject duplicate 35.8% on all links from the leader of "
				  "group 2 (or n2), n3, n4 for 0.2 s\n"
				  "12152 kill n2 for 6.8 s\n");
	free(text);
	fault_plan_free(plan);
}

static void a_replica_is_taken_now_and_then_and_changes_nothing_else(void **state)
{
	unsigned with = 0, without = 0;
	char text[240];

	(void)state;
	for (uint64_t seed = 0; seed < SEEDS; seed++) {
		struct fault_plan *a = plan_of(seed, 60000, 9), *b = plan_of(seed, 60000, 9);
		fault_plan_with_replica(b);
		assert_int_equal(a->n, b->n);
		for (uint32_t i = 0; i < a->n; i++) {
			struct plan_fault *f = &b->faults[i];
			bool may = f->kind == PLAN_KILL || f->kind == PLAN_PAUSE;
			bool takes = f->nodes & 1u << 10;
			with += takes;
			without += may && !takes;
			assert_true(may || !takes);
			plan_fault_text(f, text, sizeof text);
			assert_true(!takes == !strstr(text, "n10"));
			assert_int_equal(fault_plan_weight(a, &a->faults[i]),
					 fault_plan_weight(b, f));
			f->nodes &= ~(1u << 10);
			assert_memory_equal(f, &a->faults[i], sizeof *f);
		}
		fault_plan_free(a);
		fault_plan_free(b);
	}
	assert_true(with > SEEDS && without > SEEDS);
}

static void disks_hang_and_only_a_minority_is_ever_damaged(void **state)
{
	unsigned seen[FAULT_KINDS] = {0}, two_at_once = 0;

	(void)state;
	for (uint64_t seed = 0; seed < SEEDS; seed++) {
		struct fault_plan *a = plan_of(seed, 60000, 5), *b = plan_of(seed, 60000, 5);
		uint32_t damaged = 0;
		fault_plan_with_disk_faults(b);
		for (uint32_t i = 0; i < a->n; i++) {
			const struct plan_fault *f = &b->faults[i];
			assert_int_equal(fault_plan_weight(a, &a->faults[i]),
					 fault_plan_weight(b, f));
			seen[f->inject.kind]++;
			if (!fault_forms[f->inject.kind].damages)
				continue;
			assert_int_equal(fault_check(&f->inject, NULL), 0);
			assert_false(f->leader);
			damaged |= f->nodes;
			two_at_once += __builtin_popcount(f->nodes) == 2;
		}
		assert_true(__builtin_popcount(damaged) <= 2);
		fault_plan_free(a);
		fault_plan_free(b);
	}
	assert_true(seen[FAULT_DISK_HANG] && seen[FAULT_FLIP_BYTE] && seen[FAULT_ZERO_PAGE] &&
		    seen[FAULT_MISPLACE_PAGE] && two_at_once);
}

static void other_seeds_give_other_plans(void **state)
{
	(void)state;
	for (uint64_t seed = 1; seed < 50; seed++) {
		struct fault_plan *a = plan_of(seed, 60000, 3), *b = plan_of(seed - 1, 60000, 3);
		char *at = all_text(a), *bt = all_text(b);
		assert_string_not_equal(at, bt);
		free(at);
		free(bt);
		fault_plan_free(a);
		fault_plan_free(b);
	}
}

static uint32_t end_of(const struct plan_fault *f)
{
	return f->at_ms + f->for_ms;
}

static void check_fault(const struct fault_plan *plan, const struct plan_fault *f)
{
	uint32_t all = (2u << plan->nodes) - 2, count = (uint32_t)__builtin_popcount(f->nodes);
	bool cut = f->kind == PLAN_PARTITION;

	assert_true(f->at_ms >= PLAN_QUIET_MS);
	assert_true(end_of(f) + PLAN_QUIET_MS <= plan->duration_ms);
	assert_true(f->for_ms > 0);
	assert_int_equal(f->nodes & ~all, 0);
	assert_true(f->group <= plan->groups);
	assert_true(cut || !f->by_lease);
	if (!f->nodes)
		assert_true(cut && f->shape == PLAN_RING && !f->leader);
	if (cut && f->shape == PLAN_BRIDGE)
		assert_int_equal(count, 1);
	if (cut && f->nodes) {
		struct partition p;
		plan_partition(f, plan->nodes, f->nodes, &p);
		assert_false(partition_is_empty(&p));
	}
}

/* At each moment, by going through all beginnings. */
static void check_overlaps(const struct fault_plan *plan)
{
	for (uint32_t i = 0; i < plan->n; i++) {
		uint32_t at_ms = plan->faults[i].at_ms, weight = 0, cuts = 0;
		bool meant = false;
		for (uint32_t k = 0; k < plan->n; k++) {
			const struct plan_fault *f = &plan->faults[k];
			if (f->at_ms > at_ms || end_of(f) <= at_ms)
				continue;
			weight += fault_plan_weight(plan, f);
			cuts += f->kind == PLAN_PARTITION;
			meant |= f->takes_quorum;
		}
		assert_true(cuts <= 1);
		if (weight > (plan->nodes - 1) / 2)
			assert_true(meant);
	}
}

static void check_losses(const struct fault_plan *plan)
{
	uint64_t lost_ms = 0;

	for (uint32_t i = 0; i < plan->n; i++) {
		const struct plan_fault *f = &plan->faults[i];
		if (!f->takes_quorum)
			continue;
		assert_true(f->for_ms <= 3000);
		lost_ms += f->for_ms;
	}
	assert_true(lost_ms * 4 <= plan->duration_ms);
}

static void plans_keep_to_their_bounds(void **state)
{
	uint64_t from = fixture_seed();

	(void)state;
	for (uint64_t seed = from; seed < from + SEEDS; seed++) {
		uint32_t nodes = 3 + (uint32_t)(seed % 7);
		uint32_t duration_ms =
			seed % 5 ? 20000 + (uint32_t)(seed % 100000) : PLAN_DURATION_MIN_MS;
		struct fault_plan *plan = plan_of(seed, duration_ms, nodes);
		for (uint32_t i = 0; i < plan->n; i++) {
			check_fault(plan, &plan->faults[i]);
			if (i > 0)
				assert_true(plan->faults[i - 1].at_ms <= plan->faults[i].at_ms);
		}
		check_overlaps(plan);
		check_losses(plan);
		fault_plan_free(plan);
	}
}

static void plans_for_a_proxy_hit_one_leader_at_a_time(void **state)
{
	(void)state;
	for (uint32_t seed = 0; seed < SEEDS; seed++) {
		struct fault_plan *plan =
			plan_of(seed, PLAN_DURATION_MIN_MS + 1000 * seed, 3 + seed % 7);
		uint32_t lost_ms = 0;
		fault_plan_for_proxy(plan);
		assert_true(plan->n > 0);
		for (uint32_t i = 0; i < plan->n; i++) {
			const struct plan_fault *f = &plan->faults[i];
			check_fault(plan, f);
			assert_true(i == 0 || end_of(f - 1) < f->at_ms);
			assert_true(f->takes_quorum || (f->leader && f->group > 0));
			lost_ms += f->takes_quorum ? f->for_ms : 0;
		}
		assert_true(lost_ms * 4 <= plan->duration_ms);
		assert_true(lost_ms > 0 || plan->duration_ms < 60000);
		fault_plan_free(plan);
	}
}

static void every_kind_and_shape_comes_up(void **state)
{
	static const uint32_t sizes[] = {3, 5};
	unsigned kinds[PLAN_KINDS], shapes[PLAN_SHAPES], leaders, losses, leases, overlaps;

	(void)state;
	for (size_t s = 0; s < 2; s++) {
		memset(kinds, 0, sizeof kinds);
		memset(shapes, 0, sizeof shapes);
		leaders = losses = leases = overlaps = 0;
		for (uint64_t seed = 0; seed < 40; seed++) {
			struct fault_plan *plan = plan_of(seed, 120000, sizes[s]);
			for (uint32_t i = 0; i < plan->n; i++) {
				const struct plan_fault *f = &plan->faults[i];
				kinds[f->kind]++;
				shapes[f->shape] += f->kind == PLAN_PARTITION;
				leaders += f->leader;
				losses += f->takes_quorum;
				leases += f->by_lease;
				overlaps += i > 0 && end_of(&plan->faults[i - 1]) > f->at_ms;
			}
			assert_true(plan->n >= 10);
			fault_plan_free(plan);
		}
		for (size_t k = 0; k < PLAN_KINDS; k++)
			assert_true(kinds[k] > 20);
		for (size_t k = 0; k < PLAN_SHAPES; k++)
			assert_true(shapes[k] > 10);
		assert_true(leaders > 100 && losses > 40 && leases > 40 && overlaps > 40);
	}
}

static void a_fault_is_told_in_words(void **state)
{
	struct plan_fault f = {.kind = PLAN_KILL, .for_ms = 2500, .nodes = 1u << 2 | 1u << 3};
	char text[240];

	(void)state;
	plan_fault_text(&f, text, sizeof text);
	assert_string_equal(text, "kill n2, n3 for 2.5 s");
	f = (struct plan_fault){.kind = PLAN_PARTITION,
				.shape = PLAN_SIDES,
				.for_ms = 900,
				.nodes = 1u << 1 | 1u << 3,
				.leader = true,
				.group = 2,
				.by_lease = true,
				.takes_quorum = true};
	plan_fault_text(&f, text, sizeof text);
	assert_string_equal(text, "partition sides the leader of group 2 (or n1), n3 for 0.9 s, "
				  "until its lease expires; loses the quorum");
	f = (struct plan_fault){.kind = PLAN_RESTART, .for_ms = 2100, .nodes = 0xe};
	plan_fault_text(&f, text, sizeof text);
	assert_string_equal(text, "restart n1, n2, n3, one after the other");
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(the_same_seed_gives_the_same_plan),
		cmocka_unit_test(a_seed_means_the_same_for_ever),
		cmocka_unit_test(a_replica_is_taken_now_and_then_and_changes_nothing_else),
		cmocka_unit_test(disks_hang_and_only_a_minority_is_ever_damaged),
		cmocka_unit_test(other_seeds_give_other_plans),
		cmocka_unit_test(plans_keep_to_their_bounds),
		cmocka_unit_test(plans_for_a_proxy_hit_one_leader_at_a_time),
		cmocka_unit_test(every_kind_and_shape_comes_up),
		cmocka_unit_test(a_fault_is_told_in_words),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
