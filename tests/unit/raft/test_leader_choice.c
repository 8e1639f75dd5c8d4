/* Where leaders go: random clusters are balanced move by move, and the result is checked against
 * the documented rules, without the code that chose the moves. */
#include "agent/consensus/leader_choice.h"
#include "common/prng.h"
#include "tests/unit/kits/seed.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#define SETTLE_MS 5000

static struct prng seeded(void)
{
	const char *text = getenv("SEED");
	struct prng random = {text ? strtoull(text, NULL, 10) : default_seed()};

	print_message("SEED=%llu\n", (unsigned long long)random.state);
	return random;
}

/* Node i has the id i + 1. `plain`: all are ready and alike, and nothing is pinned. */
static struct choice_view random_cluster(struct prng *random, bool plain)
{
	struct choice_view v = {.nodes_n = 1 + prng_below(random, RAFT_PEERS_MAX),
				.groups_n = 2 + prng_below(random, CORE_GROUPS_MAX - 1)};
	uint32_t priorities = 1 + prng_below(random, 3), zones = 1 + prng_below(random, 4);
	uint32_t leaders = 1 + prng_below(random, v.nodes_n);

	for (unsigned i = 0; i < v.nodes_n; i++)
		v.nodes[i] = (struct choice_node){i + 1, plain ? 1 : prng_below(random, priorities),
						  prng_below(random, zones),
						  plain || prng_below(random, 5) > 0};
	for (unsigned g = 0; g < v.groups_n; g++) {
		v.groups[g].leader = 1 + prng_below(random, leaders);
		/* Some pins name a node that has left. */
		if (!plain && prng_below(random, 8) == 0)
			v.groups[g].pin = 1 + prng_below(random, v.nodes_n + 1);
	}
	return v;
}

static unsigned leads(const struct choice_view *v, raft_id id, unsigned first_group)
{
	unsigned n = 0;

	for (unsigned g = first_group; g < v->groups_n; g++)
		n += v->groups[g].leader == id;
	return n;
}

/* Lets random nodes move, up to `together` of them on the same view, until none wants to. Returns
 * the number of moves. */
static unsigned balance(struct choice_view *v, struct prng *random, unsigned together)
{
	for (unsigned moves = 0;;) {
		unsigned first = prng_below(random, v->nodes_n), made = 0;
		unsigned most = 1 + prng_below(random, together);
		struct choice_view seen = *v;
		for (unsigned i = 0; i < v->nodes_n && made < most; i++) {
			seen.self = 1 + (first + i) % v->nodes_n;
			struct choice_move m = choice_next(&seen);
			if (m.reason == CHOICE_NONE)
				continue;
			struct choice_group *g = &v->groups[m.group];
			assert_int_equal(g->leader, seen.self);
			assert_int_not_equal(m.to, seen.self);
			assert_true(v->nodes[m.to - 1].ready);
			assert_true(m.to == g->pin || v->nodes[m.to - 1].priority >=
							      v->nodes[seen.self - 1].priority);
			g->leader = m.to;
			made++;
		}
		if (made == 0)
			return moves;
		moves += made;
		assert_in_range(moves, 0, 10 * CORE_GROUPS_MAX);
	}
}

/* The sum of squares of the data groups in each zone, which is least when they are even. */
static unsigned zone_spread(const struct choice_view *v)
{
	unsigned in_zone[2 * RAFT_PEERS_MAX] = {0}, sum = 0;

	for (unsigned i = 0; i < v->nodes_n; i++)
		in_zone[v->nodes[i].zone ? RAFT_PEERS_MAX + v->nodes[i].zone : i] +=
			leads(v, i + 1, 1);
	for (unsigned i = 0; i < 2 * RAFT_PEERS_MAX; i++)
		sum += in_zone[i] * in_zone[i];
	return sum;
}

static void check_group(const struct choice_view *v, unsigned g)
{
	const struct choice_group *group = &v->groups[g];
	const struct choice_node *leader = &v->nodes[group->leader - 1];

	if (group->pin && group->pin <= v->nodes_n && v->nodes[group->pin - 1].ready)
		assert_int_equal(group->leader, group->pin);
	for (unsigned i = 0; i < v->nodes_n && group->leader != group->pin; i++) {
		const struct choice_node *other = &v->nodes[i];
		if (!other->ready || other->priority < leader->priority)
			continue;
		assert_int_equal(other->priority, leader->priority);
		if (g == 0)
			continue;
		assert_true(leads(v, leader->id, 1) <= leads(v, other->id, 1) + 1);
		struct choice_view moved = *v;
		moved.groups[g].leader = other->id;
		if (leads(v, leader->id, 1) > leads(v, other->id, 1))
			assert_true(zone_spread(&moved) >= zone_spread(v));
	}
}

static void leaders_reach_their_places_and_stay(void **state)
{
	struct prng random = seeded();

	(void)state;
	for (int round = 0; round < 1000; round++) {
		struct choice_view v = random_cluster(&random, false), before = v;
		balance(&v, &random, round % 2 ? 1 : 3);
		for (unsigned g = 0; g < v.groups_n; g++) {
			check_group(&v, g);
			if (before.groups[g].leader == before.groups[g].pin)
				assert_int_equal(v.groups[g].leader, v.groups[g].pin);
		}
	}
}

static void equal_nodes_get_equal_shares_in_few_moves(void **state)
{
	struct prng random = seeded();

	(void)state;
	for (int round = 0; round < 1000; round++) {
		struct choice_view v = random_cluster(&random, true);
		assert_in_range(balance(&v, &random, 1), 0, 2 * v.groups_n);
		unsigned all = v.groups_n, data = all - 1, n = v.nodes_n;
		for (raft_id id = 1; id <= n; id++) {
			assert_in_range(leads(&v, id, 1), data / n, (data + n - 1) / n);
			if (data > 1)
				assert_in_range(leads(&v, id, 0), all / n, (all + n - 1) / n);
		}
	}
}

static struct choice_view all_on_the_first(unsigned groups_n)
{
	struct choice_view v = {.self = 1,
				.nodes_n = 3,
				.groups_n = groups_n,
				.nodes = {{1, 1, 0, true}, {2, 1, 0, true}, {3, 1, 0, true}}};

	for (unsigned g = 0; g < groups_n; g++)
		v.groups[g].leader = 1;
	return v;
}

static void a_single_data_group_moves_only_for_a_reason(void **state)
{
	struct choice_view v = all_on_the_first(2);

	(void)state;
	assert_int_equal(choice_next(&v).reason, CHOICE_NONE);
	v.nodes[2].priority = 2;
	assert_int_equal(choice_next(&v).reason, CHOICE_PRIORITY);
	assert_int_equal(choice_next(&v).to, 3);
}

static void resting_groups_elections_and_holds_are_waited_for(void **state)
{
	struct choice_view v = all_on_the_first(4);

	(void)state;
	v.groups[3].resting = true;
	assert_int_equal(choice_next(&v).group, 2);
	v.pins_only = true;
	assert_int_equal(choice_next(&v).reason, CHOICE_NONE);
	v.groups[1].pin = 3;
	assert_int_equal(choice_next(&v).reason, CHOICE_PIN);
	v.groups[2].leader = 0;
	assert_int_equal(choice_next(&v).reason, CHOICE_NONE);
}

static void a_leaving_node_prefers_the_pin_then_priority_then_few_groups(void **state)
{
	struct choice_view v = all_on_the_first(4);

	(void)state;
	v.groups[3].leader = 2;
	assert_int_equal(choice_successor(&v, 1), 3);
	v.nodes[1].priority = 2;
	assert_int_equal(choice_successor(&v, 1), 2);
	v.groups[1].pin = 3;
	assert_int_equal(choice_successor(&v, 1), 3);
	v.nodes[2].ready = false;
	assert_int_equal(choice_successor(&v, 1), 2);
	v.nodes[1].ready = false;
	assert_int_equal(choice_successor(&v, 1), 0);
}

/* Runs a node that fails after each `up_ms`; returns how often it became steady. */
static unsigned crash_loop(struct steadiness *s, uint64_t *now_ms, uint64_t up_ms, unsigned times)
{
	unsigned steady = 0;

	while (times--) {
		steadiness_works(s, *now_ms);
		*now_ms += up_ms;
		steady += steadiness_holds(s, *now_ms, SETTLE_MS);
		steadiness_fails(s, *now_ms, SETTLE_MS);
		assert_false(steadiness_holds(s, *now_ms, SETTLE_MS));
	}
	return steady;
}

static void a_node_that_keeps_failing_is_trusted_less_and_less(void **state)
{
	struct steadiness s = {0};
	uint64_t now_ms = 1;

	(void)state;
	assert_int_equal(crash_loop(&s, &now_ms, SETTLE_MS - 1, 100), 0);
	/* It is trusted after 5, 5, 10, 20 and 40 s, and would then need 80. */
	assert_int_equal(crash_loop(&s, &now_ms, 60000, 100), 5);
	assert_int_equal(crash_loop(&s, &now_ms, 64 * SETTLE_MS, 100), 100);
	assert_int_equal(crash_loop(&s, &now_ms, 3600000, 1), 1);
	assert_int_equal(crash_loop(&s, &now_ms, SETTLE_MS, 100), 1);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(leaders_reach_their_places_and_stay),
		cmocka_unit_test(equal_nodes_get_equal_shares_in_few_moves),
		cmocka_unit_test(a_single_data_group_moves_only_for_a_reason),
		cmocka_unit_test(resting_groups_elections_and_holds_are_waited_for),
		cmocka_unit_test(a_leaving_node_prefers_the_pin_then_priority_then_few_groups),
		cmocka_unit_test(a_node_that_keeps_failing_is_trusted_less_and_less),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
