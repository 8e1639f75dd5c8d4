#include "agent/chunks/decide.h"

#include <stdlib.h>

#define GIB (UINT64_C(1) << 30)
/* Room that a node must have beyond the chunk, since others write to it too. */
#define ROOM_BYTES (16u * CHUNK_BYTES_MAX)
/* Rebalancing starts below the first ratio of two nodes' fullness, and stops at the second. */
#define UNEVEN 0.75
#define EVEN 0.9
#define UNEVEN_BYTES (4u * CHUNK_BYTES_MAX)

static const struct decide_node *find(struct decide_nodes nodes, uint32_t id)
{
	const struct decide_node *node = nodes.list;

	for (size_t i = 0; i < nodes.n; i++, node++) {
		if (node->id == id)
			return node;
	}
	return NULL;
}

static bool is_up(struct decide_nodes nodes, uint32_t id)
{
	const struct decide_node *node = find(nodes, id);

	return node && node->state == DECIDE_UP;
}

unsigned decide_good(const struct fs_chunk *c, struct decide_nodes nodes)
{
	unsigned good = 0;

	for (uint32_t i = 0; i < c->nodes_n; i++) {
		const struct decide_node *node = find(nodes, c->copies[i].node);
		good += c->copies[i].state == FS_COPY_GOOD && node && node->state != DECIDE_LOST;
	}
	return good;
}

/* FS_COPY_NONE: the node has none. */
static enum fs_copy_state copy_on(const struct fs_chunk *c, uint32_t node)
{
	for (uint32_t i = 0; i < c->nodes_n; i++) {
		if (c->copies[i].node == node)
			return c->copies[i].state;
	}
	return FS_COPY_NONE;
}

/* Whether a node in `node`'s zone, other than it and `except`, has a good copy and is not lost. */
static bool zone_has_copy(const struct fs_chunk *c, struct decide_nodes nodes,
			  const struct decide_node *node, const struct decide_node *except)
{
	for (uint32_t i = 0; i < c->nodes_n && node->zone; i++) {
		const struct decide_node *other = find(nodes, c->copies[i].node);
		if (other && other != node && other != except && other->zone == node->zone &&
		    other->state != DECIDE_LOST && c->copies[i].state == FS_COPY_GOOD)
			return true;
	}
	return false;
}

static bool takes(const struct fs_chunk *c, const struct decide_node *node, enum fs_copy_state has)
{
	return node->state == DECIDE_UP && copy_on(c, node->id) == has &&
	       node->free_bytes >= c->length + ROOM_BYTES;
}

/* Picks a node at random, weighted by free space, among those whose copy is in state `has`; 0:
 * none. With `new_zone`, only zones without a copy qualify. */
static uint32_t choose_target(const struct fs_chunk *c, struct decide_nodes nodes,
			      enum fs_copy_state has, bool new_zone, uint64_t random)
{
	uint64_t room = 0, mib[CONF_NODES_MAX];

	for (size_t i = 0; i < nodes.n; i++) {
		const struct decide_node *node = &nodes.list[i];
		bool fits =
			takes(c, node, has) && !(new_zone && zone_has_copy(c, nodes, node, NULL));
		mib[i] = fits ? node->free_bytes >> 20 : 0;
		room += mib[i];
	}
	if (room == 0)
		return 0;
	random %= room;
	for (size_t i = 0; i < nodes.n; i++) {
		if (random < mib[i])
			return nodes.list[i].id;
		random -= mib[i];
	}
	return 0;
}

static uint32_t choose_source(const struct fs_chunk *c, struct decide_nodes nodes, uint64_t random)
{
	uint32_t sources[FS_COPIES_MAX], n = 0;

	for (uint32_t i = 0; i < c->nodes_n; i++) {
		if (c->copies[i].state == FS_COPY_GOOD && is_up(nodes, c->copies[i].node))
			sources[n++] = c->copies[i].node;
	}
	return n ? sources[random % n] : 0;
}

bool decide_heal(const struct fs_chunk *c, unsigned copies, struct decide_nodes nodes,
		 uint64_t random, uint32_t *ret_from, uint32_t *ret_to)
{
	uint32_t to = 0;

	if (c->gone || decide_good(c, nodes) >= copies)
		return false;
	/* The metadata can list at most FS_COPIES_MAX nodes for a chunk. */
	if (c->nodes_n < FS_COPIES_MAX)
		to = choose_target(c, nodes, FS_COPY_NONE, true, random);
	if (to == 0 && c->nodes_n < FS_COPIES_MAX)
		to = choose_target(c, nodes, FS_COPY_NONE, false, random);
	if (to == 0)
		to = choose_target(c, nodes, FS_COPY_BAD, false, random);
	uint32_t from = choose_source(c, nodes, random >> 32);
	if (from == 0 || to == 0)
		return false;
	*ret_from = from;
	*ret_to = to;
	return true;
}

static uint64_t rank(const struct fs_chunk *c, uint32_t node)
{
	uint64_t x = c->session * 0x9e3779b97f4a7c15u ^ c->number * 0xbf58476d1ce4e5b9u ^ node;

	x = (x ^ x >> 31) * 0x94d049bb133111ebu;
	return x ^ x >> 29;
}

unsigned decide_extra(const struct fs_chunk *c, unsigned copies, uint32_t node,
		      uint32_t *ret_others)
{
	uint64_t own = rank(c, node);
	unsigned n = 0;

	if (c->gone || copy_on(c, node) == FS_COPY_NONE)
		return 0;
	for (uint32_t i = 0; i < c->nodes_n; i++) {
		uint32_t other = c->copies[i].node;
		uint64_t its = rank(c, other);
		bool lower = its < own || (its == own && other < node);
		/* For a damaged copy rank does not matter, since no other node counts on it. */
		if (other != node && c->copies[i].state == FS_COPY_GOOD &&
		    (lower || copy_on(c, node) == FS_COPY_BAD))
			ret_others[n++] = other;
	}
	return n >= copies ? n : 0;
}

/* --- moving --- */

static struct decide_load *load_of(struct decide_loads *l, uint32_t node)
{
	size_t i = 0;

	while (i < l->n && l->of[i].node != node)
		i++;
	if (i == CONF_NODES_MAX)
		return NULL;
	if (i == l->n)
		l->of[l->n++] = (struct decide_load){.node = node};
	return &l->of[i];
}

void decide_loads_add(struct decide_loads *l, const struct fs_chunk *c)
{
	for (uint32_t i = 0; i < c->nodes_n && !c->gone; i++) {
		struct decide_load *load = load_of(l, c->copies[i].node);
		if (load && c->copies[i].state == FS_COPY_GOOD)
			load->bytes += c->length;
	}
}

static double bytes_on(const struct decide_loads *l, uint32_t node)
{
	for (size_t i = 0; i < l->n; i++) {
		if (l->of[i].node == node)
			return (double)l->of[i].bytes;
	}
	return 0;
}

/* The fraction of the node's capacity that this file system would use with `more` bytes added. */
static double fullness(const struct decide_loads *l, const struct decide_node *node, double more)
{
	return (bytes_on(l, node->id) + more) / (double)node->room_bytes;
}

static bool is_much_emptier(const struct decide_node *a, const struct decide_node *b,
			    const struct decide_loads *l)
{
	double low = fullness(l, a, 0), high = fullness(l, b, 0);
	double room = (double)(a->room_bytes < b->room_bytes ? a->room_bytes : b->room_bytes);

	return low < UNEVEN * high && (high - low) * room >= UNEVEN_BYTES;
}

bool decide_uneven(struct decide_nodes nodes, const struct decide_loads *l)
{
	const struct decide_node *low = NULL, *high = NULL;

	for (size_t i = 0; i < nodes.n; i++) {
		const struct decide_node *node = &nodes.list[i];
		if (node->state != DECIDE_UP || node->room_bytes == 0)
			continue;
		if (!high || fullness(l, node, 0) > fullness(l, high, 0))
			high = node;
		if (node->free_bytes >= CHUNK_BYTES_MAX + ROOM_BYTES &&
		    (!low || fullness(l, node, 0) < fullness(l, low, 0)))
			low = node;
	}
	return low && is_much_emptier(low, high, l);
}

bool decide_crowded(const struct fs_chunk *c, struct decide_nodes nodes)
{
	bool shared = false, unused = false;

	for (size_t i = 0; i < nodes.n && !c->gone; i++) {
		const struct decide_node *node = &nodes.list[i];
		if (node->state != DECIDE_UP)
			continue;
		if (copy_on(c, node->id) == FS_COPY_GOOD)
			shared |= zone_has_copy(c, nodes, node, NULL);
		else
			unused |= !zone_has_copy(c, nodes, node, NULL);
	}
	return shared && unused;
}

/* The fullest node with a good copy. With `shared`, its zone must also hold another copy. */
static const struct decide_node *fullest(const struct fs_chunk *c, struct decide_nodes nodes,
					 const struct decide_loads *l, bool shared)
{
	const struct decide_node *from = NULL;

	for (const struct decide_node *node = nodes.list; node < nodes.list + nodes.n; node++) {
		if (node->state == DECIDE_UP && node->room_bytes > 0 &&
		    copy_on(c, node->id) == FS_COPY_GOOD &&
		    (!shared || zone_has_copy(c, nodes, node, NULL)) &&
		    (!from || fullness(l, node, 0) > fullness(l, from, 0)))
			from = node;
	}
	return from;
}

/* The emptiest node that can take the copy of `from`. Its zone must have no other copy, unless the
 * copy shares its zone already and `spreads` is false. */
static const struct decide_node *emptiest(const struct fs_chunk *c, struct decide_nodes nodes,
					  const struct decide_loads *l,
					  const struct decide_node *from, bool spreads)
{
	bool any_zone = !spreads && zone_has_copy(c, nodes, from, NULL);
	const struct decide_node *to = NULL;

	for (const struct decide_node *node = nodes.list; node < nodes.list + nodes.n; node++) {
		if (node->room_bytes > 0 && takes(c, node, FS_COPY_NONE) &&
		    (any_zone || !zone_has_copy(c, nodes, node, from)) &&
		    (!to || fullness(l, node, 0) < fullness(l, to, 0)))
			to = node;
	}
	return to;
}

bool decide_move(const struct fs_chunk *c, unsigned copies, struct decide_nodes nodes,
		 struct decide_loads *l, uint32_t *ret_from, uint32_t *ret_to)
{
	double length = c->length;

	/* A move needs a free entry in the metadata, where the old copy stays for a while. */
	if (c->gone || c->nodes_n != copies || copies == FS_COPIES_MAX ||
	    decide_good(c, nodes) != copies)
		return false;
	const struct decide_node *from = fullest(c, nodes, l, true);
	const struct decide_node *to = from ? emptiest(c, nodes, l, from, true) : NULL;
	if (!to) {
		from = fullest(c, nodes, l, false);
		to = from ? emptiest(c, nodes, l, from, false) : NULL;
		if (!to || fullness(l, to, 0) >= EVEN * fullness(l, from, 0) ||
		    fullness(l, to, length) > fullness(l, from, -length))
			return false;
	}
	struct decide_load *old = load_of(l, from->id), *new = load_of(l, to->id);
	if (!old || !new)
		return false;
	old->bytes -= c->length;
	new->bytes += c->length;
	*ret_from = from->id;
	*ret_to = to->id;
	return true;
}

/* --- the most urgent ones --- */

static int by_copies(const void *a, const void *b)
{
	const struct decide_row *x = a, *y = b;

	return (x->good > y->good) - (x->good < y->good);
}

void decide_urgent_sort(struct decide_urgent *u)
{
	qsort(u->rows, u->n, sizeof u->rows[0], by_copies);
	if (u->n > DECIDE_URGENT_MAX)
		u->n = DECIDE_URGENT_MAX;
}

void decide_urgent_add(struct decide_urgent *u, const struct fs_chunk *c, unsigned good)
{
	if (u->n == 2 * DECIDE_URGENT_MAX)
		decide_urgent_sort(u);
	u->rows[u->n++] = (struct decide_row){good, *c};
}

uint64_t decide_reserve(uint64_t disk_bytes)
{
	uint64_t part = disk_bytes / 20 > GIB ? disk_bytes / 20 : GIB;

	return part < disk_bytes / 4 ? part : disk_bytes / 4;
}
