#include "console/fs/distribution.h"

#define WEIGHT_MIN 1 /* of a node whose space is not known */

static unsigned rank(const struct distribution_node *node)
{
	return !node->up ? 2 : node->silent ? 1 : 0;
}

/* The set of best-ranked nodes in `among`. `copies`: for a new copy, so full nodes are left out. */
static uint64_t best(const struct distribution_node *nodes, unsigned n, uint64_t among, bool copies)
{
	uint64_t set = 0;
	unsigned least = 3;

	for (unsigned i = 0; i < n; i++) {
		if (!(among >> i & 1) || (copies && nodes[i].full) || rank(&nodes[i]) > least)
			continue;
		if (rank(&nodes[i]) < least)
			set = 0;
		least = rank(&nodes[i]);
		set |= UINT64_C(1) << i;
	}
	return set;
}

static uint64_t near_ones(const struct distribution_node *nodes, unsigned n)
{
	uint64_t set = 0;

	for (unsigned i = 0; i < n; i++)
		set |= (uint64_t)nodes[i].near << i;
	return set;
}

/* The nodes that share a zone with one of `used`. */
static uint64_t same_zones(const struct distribution_node *nodes, unsigned n, uint64_t used)
{
	uint64_t set = 0;

	for (unsigned i = 0; i < n; i++) {
		for (unsigned k = 0; k < n && used >> i & 1 && nodes[i].zone; k++)
			set |= (uint64_t)(nodes[k].zone == nodes[i].zone) << k;
	}
	return set;
}

/* MiB, so that the sum of all nodes fits 32 bits for the random number. */
static uint32_t weight(const struct distribution_node *node, bool by_space)
{
	uint64_t mib = by_space ? node->free_bytes >> 20 : WEIGHT_MIN;

	return mib < WEIGHT_MIN	       ? WEIGHT_MIN
	       : mib > UINT32_MAX / 64 ? UINT32_MAX / 64
				       : (uint32_t)mib;
}

static int draw(const struct distribution_node *nodes, unsigned n, uint64_t set, bool by_space,
		struct prng *random)
{
	uint32_t sum = 0;

	for (unsigned i = 0; i < n; i++)
		sum += set >> i & 1 ? weight(&nodes[i], by_space) : 0;
	if (sum == 0)
		return -1;
	uint32_t at = prng_below(random, sum);
	for (unsigned i = 0;; i++) {
		uint32_t part = set >> i & 1 ? weight(&nodes[i], by_space) : 0;
		if (at < part)
			return (int)i;
		at -= part;
	}
}

int distribution_for_copy(const struct distribution_node *nodes, unsigned n, uint64_t among,
			  uint64_t used, struct prng *random)
{
	uint64_t set = best(nodes, n, among & ~used, true), near = near_ones(nodes, n);
	uint64_t new_zones = set & ~same_zones(nodes, n, used);

	if (new_zones)
		set = new_zones;
	if (set & near && !(used & near))
		set &= near;
	return draw(nodes, n, set, true, random);
}

int distribution_for_read(const struct distribution_node *nodes, unsigned n, uint64_t among,
			  struct prng *random)
{
	uint64_t set = best(nodes, n, among, false), near = near_ones(nodes, n);

	return draw(nodes, n, set & near ? set & near : set, false, random);
}

static bool fits(const uint64_t *free_bytes, unsigned n, unsigned copies, uint64_t x)
{
	uint64_t sum = 0;

	/* Each term is at most x <= 2^56, so the sum over 64 nodes cannot overflow. */
	for (unsigned i = 0; i < n; i++)
		sum += free_bytes[i] < x ? free_bytes[i] : x;
	return sum / copies >= x;
}

uint64_t distribution_room(const uint64_t *free_bytes, unsigned n, unsigned copies)
{
	uint64_t least = 0, most = UINT64_C(1) << 56;

	while (copies && least < most) {
		uint64_t x = least + (most - least + 1) / 2;
		if (fits(free_bytes, n, copies, x))
			least = x;
		else
			most = x - 1;
	}
	return least;
}
