/* What to do with copies of chunks: healing, dropping, collecting. */
#include "agent/chunks/decide.h"
#include "agent/chunks/tidy.h"
#include "common/prng.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>
#include <string.h>

#define GIB (UINT64_C(1) << 30)
#define NODES 6

static struct fs_chunk chunk(const char *copies)
{
	struct fs_chunk c = {.session = 1, .number = 2, .length = CHUNK_BYTES_MAX};

	/* "13-2": good ones on 1 and 3, a damaged one on 2. */
	for (bool bad = false; *copies; copies++) {
		if (*copies != '-') {
			c.copies[c.nodes_n].node = (uint32_t)(*copies - '0');
			c.copies[c.nodes_n++].state = bad ? FS_COPY_BAD : FS_COPY_GOOD;
		}
		bad = *copies == '-';
	}
	return c;
}

static void a_copy_on_a_lost_node_does_not_count(void **state)
{
	const struct decide_node list[] = {{1, DECIDE_UP, GIB, 0, 0},
					   {2, DECIDE_AWAY, GIB, 0, 0},
					   {3, DECIDE_LOST, GIB, 0, 0}};
	const struct decide_nodes nodes = {list, 3};
	struct fs_chunk c = chunk("1234");

	(void)state;
	assert_int_equal(decide_good(&c, nodes), 2);
	c = chunk("1-2");
	assert_int_equal(decide_good(&c, nodes), 1);
}

static void a_missing_copy_goes_to_a_node_with_room(void **state)
{
	struct decide_node list[] = {{1, DECIDE_UP, 100 * GIB, 0, 0},
				     {2, DECIDE_UP, 100 * GIB, 0, 0},
				     {3, DECIDE_UP, 1 << 20, 0, 0},
				     {4, DECIDE_AWAY, 100 * GIB, 0, 0},
				     {5, DECIDE_UP, GIB, 0, 0}};
	const struct decide_nodes nodes = {list, 5};
	struct fs_chunk c = chunk("1");
	unsigned got[NODES] = {0};
	struct prng dice = {1};
	uint32_t from, to;

	(void)state;
	for (int i = 0; i < 2000; i++) {
		assert_true(decide_heal(&c, 2, nodes, prng_next(&dice), &from, &to));
		assert_int_equal(from, 1);
		got[to]++;
	}
	assert_int_equal(got[2] + got[5], 2000);
	assert_in_range(got[5], 1, 200);
	c.gone = true;
	assert_false(decide_heal(&c, 2, nodes, 1, &from, &to));
}

static void a_damaged_copy_is_replaced_in_place_if_no_other_node_can_take_one(void **state)
{
	struct decide_node list[] = {
		{1, DECIDE_UP, GIB, 0, 0}, {2, DECIDE_UP, GIB, 0, 0}, {3, DECIDE_UP, GIB, 0, 0}};
	struct fs_chunk c = chunk("1-2");
	uint32_t from, to;

	(void)state;
	assert_true(decide_heal(&c, 2, (struct decide_nodes){list, 3}, 5, &from, &to));
	assert_int_equal(to, 3);
	assert_true(decide_heal(&c, 2, (struct decide_nodes){list, 2}, 5, &from, &to));
	assert_int_equal(to, 2);
	c = chunk("-1-2");
	assert_false(decide_heal(&c, 2, (struct decide_nodes){list, 3}, 5, &from, &to));
}

static void the_fewest_copies_come_first(void **state)
{
	static struct decide_urgent u;
	struct prng dice = {7};

	(void)state;
	for (uint64_t i = 0; i < 20000; i++) {
		struct fs_chunk c = {.number = i};
		decide_urgent_add(&u, &c, i % 100 == 0 ? 1 : 2 + prng_below(&dice, 3));
	}
	decide_urgent_sort(&u);
	assert_int_equal(u.n, DECIDE_URGENT_MAX);
	for (size_t i = 0; i < u.n; i++)
		assert_int_equal(u.rows[i].good, i < 200 ? 1 : 2);
}

/* Copies come, get damaged, and are dropped by their nodes, each of which decides by what it read
 * some time ago. There are always as many good ones as are wanted. */
static void live_one_life(uint64_t seed)
{
	struct prng dice = {seed};
	unsigned wanted = prng_between(&dice, 1, 3);
	struct fs_chunk now = {.session = prng_next(&dice), .number = prng_next(&dice)};
	struct fs_chunk seen[NODES + 1];
	bool good[NODES + 1] = {0};

	for (uint32_t n = 1; n <= NODES; n++) {
		now.copies[now.nodes_n].node = n;
		now.copies[now.nodes_n++].state = FS_COPY_GOOD;
		good[n] = true;
	}
	for (uint32_t n = 1; n <= NODES; n++)
		seen[n] = now;
	for (int step = 0; step < 60; step++) {
		uint32_t node = prng_between(&dice, 1, NODES), others[FS_COPIES_MAX];
		unsigned proven = 0, left = 0;
		if (prng_chance(&dice, 40))
			seen[node] = now;
		unsigned n = good[node] ? decide_extra(&seen[node], wanted, node, others) : 0;
		for (unsigned i = 0; i < n; i++)
			proven += good[others[i]];
		if (n == 0 || proven < wanted)
			continue;
		good[node] = false;
		for (uint32_t i = 0; i < now.nodes_n; i++) {
			if (now.copies[i].node == node)
				now.copies[i] = now.copies[--now.nodes_n];
		}
		for (uint32_t i = 1; i <= NODES; i++)
			left += good[i];
		if (left < wanted)
			fail_msg("seed %llu: %u copies are left of %u", (unsigned long long)seed,
				 left, wanted);
	}
}

static void nodes_that_drop_copies_leave_enough_whatever_they_know(void **state)
{
	(void)state;
	for (uint64_t seed = 1; seed <= 5000; seed++)
		live_one_life(seed);
}

static void only_the_copies_too_many_are_dropped(void **state)
{
	struct fs_chunk c = chunk("1234");
	uint32_t others[FS_COPIES_MAX];
	unsigned may = 0;

	(void)state;
	for (uint32_t node = 1; node <= 4; node++)
		may += decide_extra(&c, 2, node, others) > 0;
	assert_int_equal(may, 2);
	c = chunk("12");
	for (uint32_t node = 1; node <= 3; node++)
		assert_int_equal(decide_extra(&c, 2, node, others), 0);
	c = chunk("12-3");
	assert_int_equal(decide_extra(&c, 2, 3, others), 2);
	c = chunk("1-3");
	assert_int_equal(decide_extra(&c, 2, 3, others), 0);
}

static void a_chunk_is_deleted_only_if_all_its_file_systems_say_so(void **state)
{
	const uint8_t answers[][3] = {{FS_CHUNK_DEAD, FS_CHUNK_DEAD, FS_CHUNK_DEAD},
				      {FS_CHUNK_DEAD, FS_CHUNK_KEEP, FS_CHUNK_DEAD},
				      {FS_CHUNK_DEAD, FS_CHUNK_STRAY, FS_CHUNK_KEEP},
				      {FS_CHUNK_DEAD, 0, FS_CHUNK_DEAD},
				      {FS_CHUNK_DEAD, 77, FS_CHUNK_DEAD}};

	(void)state;
	assert_int_equal(tidy_verdict(answers[0], 3), FS_CHUNK_DEAD);
	assert_int_equal(tidy_verdict(answers[0], 0), FS_CHUNK_KEEP);
	assert_int_equal(tidy_verdict(answers[1], 3), FS_CHUNK_KEEP);
	assert_int_equal(tidy_verdict(answers[2], 3), FS_CHUNK_STRAY);
	assert_int_equal(tidy_verdict(answers[3], 3), FS_CHUNK_KEEP);
	assert_int_equal(tidy_verdict(answers[4], 3), FS_CHUNK_KEEP);
}

static void a_small_disk_can_be_used_too(void **state)
{
	(void)state;
	assert_int_equal(decide_reserve(GIB), GIB / 4);
	assert_int_equal(decide_reserve(10 * GIB), GIB);
	assert_int_equal(decide_reserve(1000 * GIB), 50 * GIB);
}

/* --- moving copies --- */

#define CHUNKS 1500

struct cluster {
	struct prng dice;
	unsigned copies;
	struct decide_node list[NODES];
	struct decide_nodes nodes;
	struct fs_chunk chunks[CHUNKS];
	struct decide_loads loads;
};

static bool has_copy(const struct fs_chunk *c, uint32_t node)
{
	for (uint32_t i = 0; i < c->nodes_n; i++) {
		if (c->copies[i].node == node)
			return true;
	}
	return false;
}

/* Files on all nodes but the last, whose disks are of different sizes. */
static void make_cluster(struct cluster *k, uint64_t seed)
{
	*k = (struct cluster){.dice = {seed}};
	k->copies = prng_between(&k->dice, 1, 3);
	k->nodes = (struct decide_nodes){k->list, NODES};
	for (uint32_t n = 0; n < NODES; n++) {
		uint64_t room = prng_between(&k->dice, 50, 100) * GIB;
		k->list[n] = (struct decide_node){n + 1, DECIDE_UP, room / 2, room, 0};
	}
	for (size_t i = 0; i < CHUNKS; i++) {
		struct fs_chunk *c = &k->chunks[i];
		*c = (struct fs_chunk){.number = i + 1,
				       .length = prng_between(&k->dice, 1, CHUNK_BYTES_MAX)};
		while (c->nodes_n < k->copies) {
			uint32_t node = prng_between(&k->dice, 1, NODES - 1);
			if (has_copy(c, node))
				continue;
			c->copies[c->nodes_n].node = node;
			c->copies[c->nodes_n++].state = FS_COPY_GOOD;
		}
		decide_loads_add(&k->loads, c);
	}
}

/* Goes through all chunks once; returns how many were moved. Some old copies stay for a while. */
static unsigned move_once(struct cluster *k, uint64_t seed)
{
	unsigned moved = 0;
	uint32_t from, to;

	for (size_t i = 0; i < CHUNKS; i++) {
		struct fs_chunk *c = &k->chunks[i];
		if (!decide_move(c, k->copies, k->nodes, &k->loads, &from, &to))
			continue;
		moved++;
		if (has_copy(c, to) || !has_copy(c, from) || k->list[to - 1].state != DECIDE_UP ||
		    k->list[to - 1].free_bytes < c->length)
			fail_msg("seed %llu: chunk %zu goes from %u to %u",
				 (unsigned long long)seed, i, from, to);
		for (uint32_t n = 0; n < c->nodes_n; n++) {
			if (c->copies[n].node == from)
				c->copies[n].node = to;
		}
	}
	return moved;
}

static void a_new_node_gets_its_share_and_then_nothing_moves(void **state)
{
	static struct cluster k;

	(void)state;
	for (uint64_t seed = 1; seed <= 100; seed++) {
		unsigned passes = 0;
		make_cluster(&k, seed);
		assert_true(decide_uneven(k.nodes, &k.loads));
		while (move_once(&k, seed) > 0)
			passes++;
		if (passes > 5 || decide_uneven(k.nodes, &k.loads))
			fail_msg("seed %llu: %u passes, and it is %s", (unsigned long long)seed,
				 passes,
				 decide_uneven(k.nodes, &k.loads) ? "still uneven" : "even");
		struct decide_loads now = {0};
		for (size_t i = 0; i < CHUNKS; i++)
			decide_loads_add(&now, &k.chunks[i]);
		for (size_t i = 0; i < now.n; i++)
			assert_true(now.of[i].bytes > 50 * CHUNK_BYTES_MAX);
	}
}

static void a_node_that_is_full_away_or_no_member_gets_nothing(void **state)
{
	static struct cluster k;

	(void)state;
	for (unsigned why = 0; why < 4; why++) {
		make_cluster(&k, why + 1);
		struct decide_node *last = &k.list[NODES - 1];
		if (why == 0)
			last->free_bytes = CHUNK_BYTES_MAX;
		else if (why == 1)
			last->state = DECIDE_AWAY;
		else if (why == 2)
			last->state = DECIDE_LOST;
		else
			k.nodes.n--;
		move_once(&k, why + 1);
		for (size_t i = 0; i < CHUNKS; i++)
			assert_false(has_copy(&k.chunks[i], NODES));
	}
}

static void few_chunks_stay_where_they_are(void **state)
{
	const struct decide_node list[] = {{1, DECIDE_UP, 100 * GIB, 100 * GIB, 0},
					   {2, DECIDE_UP, 100 * GIB, 100 * GIB, 0},
					   {3, DECIDE_UP, 100 * GIB, 100 * GIB, 0}};
	const struct decide_nodes nodes = {list, 3};
	struct fs_chunk c = chunk("12");
	struct decide_loads loads = {0};
	uint32_t from, to;

	(void)state;
	decide_loads_add(&loads, &c);
	assert_false(decide_move(&c, 2, nodes, &loads, &from, &to));
	c.length = 1000;
	loads.n = 0;
	for (unsigned i = 0; i < 1000; i++)
		decide_loads_add(&loads, &c);
	assert_false(decide_uneven(nodes, &loads));
}

static void only_a_chunk_with_just_the_wanted_copies_is_moved(void **state)
{
	const char *const copies[] = {"12", "1", "1-2", "123", "12-3", "14"};
	const struct decide_node list[] = {{1, DECIDE_UP, 100 * GIB, 100 * GIB, 0},
					   {2, DECIDE_UP, 100 * GIB, 100 * GIB, 0},
					   {3, DECIDE_UP, 100 * GIB, 100 * GIB, 0},
					   {4, DECIDE_LOST, 0, 0, 0},
					   {5, DECIDE_UP, 100 * GIB, 100 * GIB, 0}};
	const struct decide_nodes nodes = {list, 5};
	uint32_t from, to;

	(void)state;
	for (size_t i = 0; i < sizeof copies / sizeof *copies; i++) {
		struct decide_loads loads = {2, {{1, GIB}, {2, GIB}}};
		struct fs_chunk c = chunk(copies[i]);
		assert_int_equal(decide_move(&c, 2, nodes, &loads, &from, &to), i == 0);
	}
}

/* How many zones have a copy; node i + 1 is list[i]. */
static unsigned zones_of(const struct fs_chunk *c, const struct decide_node *list)
{
	unsigned zones = 0;

	for (uint32_t i = 0; i < c->nodes_n; i++)
		zones |= 1u << list[c->copies[i].node - 1].zone;
	return (unsigned)__builtin_popcount(zones);
}

/* Six nodes with different amounts of data in up to three zones. Returns the number of zones. */
static unsigned random_zones(struct prng *dice, struct decide_node *ret_list,
			     struct decide_loads *ret_loads)
{
	unsigned zones = 0;

	ret_loads->n = NODES;
	for (uint32_t i = 0; i < NODES; i++) {
		ret_list[i] = (struct decide_node){i + 1, DECIDE_UP, 50 * GIB, 100 * GIB,
						   1 + prng_below(dice, 3)};
		ret_loads->of[i] = (struct decide_load){i + 1, (1 + prng_below(dice, 40)) * GIB};
		zones |= 1u << ret_list[i].zone;
	}
	return (unsigned)__builtin_popcount(zones);
}

static void missing_copies_go_to_other_zones(void **state)
{
	struct decide_node list[NODES];
	const struct decide_nodes nodes = {list, NODES};
	struct decide_loads loads;
	struct prng dice = {1};
	uint32_t from, to;

	(void)state;
	for (int round = 0; round < 1000; round++) {
		unsigned zones = random_zones(&dice, list, &loads);
		struct fs_chunk c = chunk("1");
		while (decide_heal(&c, 3, nodes, prng_next(&dice), &from, &to)) {
			c.copies[c.nodes_n].node = to;
			c.copies[c.nodes_n++].state = FS_COPY_GOOD;
			assert_int_equal(zones_of(&c, list), c.nodes_n < zones ? c.nodes_n : zones);
		}
		assert_int_equal(c.nodes_n, 3);
	}
}

static void moves_spread_copies_over_the_zones_and_never_gather_them(void **state)
{
	struct decide_node list[NODES];
	const struct decide_nodes nodes = {list, NODES};
	struct decide_loads loads;
	struct prng dice = {1};
	uint32_t from, to;

	(void)state;
	for (int round = 0; round < 1000; round++) {
		unsigned zones = random_zones(&dice, list, &loads);
		struct fs_chunk c = chunk(round % 2 ? "12" : "123");
		unsigned best = c.nodes_n < zones ? c.nodes_n : zones, before = zones_of(&c, list);
		assert_int_equal(decide_crowded(&c, nodes), before < best);
		for (int moves = 0; decide_move(&c, c.nodes_n, nodes, &loads, &from, &to);
		     moves++) {
			for (uint32_t i = 0; i < c.nodes_n; i++)
				c.copies[i].node = c.copies[i].node == from ? to : c.copies[i].node;
			assert_in_range(zones_of(&c, list), before, best);
			before = zones_of(&c, list);
			assert_in_range(moves, 0, 10);
		}
		assert_int_equal(before, best);
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_copy_on_a_lost_node_does_not_count),
		cmocka_unit_test(a_missing_copy_goes_to_a_node_with_room),
		cmocka_unit_test(a_damaged_copy_is_replaced_in_place_if_no_other_node_can_take_one),
		cmocka_unit_test(the_fewest_copies_come_first),
		cmocka_unit_test(only_the_copies_too_many_are_dropped),
		cmocka_unit_test(nodes_that_drop_copies_leave_enough_whatever_they_know),
		cmocka_unit_test(a_chunk_is_deleted_only_if_all_its_file_systems_say_so),
		cmocka_unit_test(a_new_node_gets_its_share_and_then_nothing_moves),
		cmocka_unit_test(a_node_that_is_full_away_or_no_member_gets_nothing),
		cmocka_unit_test(few_chunks_stay_where_they_are),
		cmocka_unit_test(only_a_chunk_with_just_the_wanted_copies_is_moved),
		cmocka_unit_test(missing_copies_go_to_other_zones),
		cmocka_unit_test(moves_spread_copies_over_the_zones_and_never_gather_them),
		cmocka_unit_test(a_small_disk_can_be_used_too),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
