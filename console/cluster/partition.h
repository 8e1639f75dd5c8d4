/* Describes partitions of the network: which nodes cannot hear which others. Pure: does not talk to
 * any node.
 *
 * Nodes are numbered by their position in the cluster's list, 0 to n-1; a set of nodes is a mask
 * with bit 1 << position.
 *
 *   sides    messages between different sides are lost in both directions
 *   ring     each node exchanges messages only with its neighbours in a ring. The number of
 *            neighbours is such that each node reaches a majority, but no two nodes reach the same
 *            one. With three nodes this takes one-way cuts: each hears only the one before it.
 *   bridge   two halves that cannot hear each other; one node is connected to all
 *   isolate  each of the given nodes is alone
 *   one way  messages from some nodes to some others are lost, but not those in the other direction
 */
#ifndef DROVER_CONSOLE_CLUSTER_PARTITION_H
#define DROVER_CONSOLE_CLUSTER_PARTITION_H

#include "console/cluster/cluster.h"

struct partition {
	uint32_t n;
	uint64_t lost[CONF_NODES_MAX]; /* bit j of lost[i]: messages from i to j are lost */
};

#define PARTITION_RING_MIN 3
#define PARTITION_BRIDGE_MIN 3

static inline uint64_t partition_all(uint32_t n)
{
	return n >= 64 ? UINT64_MAX : (UINT64_C(1) << n) - 1;
}

/* Sides do not overlap. The nodes that are in none of them form one more side. */
void partition_sides(struct partition *ret, uint32_t n, const uint64_t *sides, size_t sides_n);
void partition_ring(struct partition *ret, uint32_t n);
void partition_bridge(struct partition *ret, uint32_t n, uint32_t bridge);
void partition_isolate(struct partition *ret, uint32_t n, uint64_t nodes);
void partition_one_way(struct partition *ret, uint32_t n, uint64_t from, uint64_t to);

static inline bool partition_loses(const struct partition *p, uint32_t from, uint32_t to)
{
	return p->lost[from] >> to & 1;
}
bool partition_is_empty(const struct partition *p);

/* Returns the running voters that can exchange messages with a majority of the voters, themselves
 * included. Only they can lead. */
uint64_t partition_can_lead(const struct partition *p, uint64_t voters, uint64_t running);

/* Parses the command line: SPEC, or no words and one_way = "A:B". The sets in it are node words,
 * separated by commas. view may be NULL if no word needs it; for seed see cluster_resolve.
 * ERR_INVALID. */
int partition_parse(struct partition *ret, const struct cluster_conf *conf,
		    const struct cluster_view *view, int argc, char *const *argv,
		    const char *one_way, uint64_t seed, struct err *e);

/* Parses one such set: "1,leader". */
int partition_parse_set(const struct cluster_conf *conf, const struct cluster_view *view,
			const char *text, uint64_t seed, uint64_t *ret_nodes, struct err *e);

/* Whether the partition consists only of sides, and which; ret_sides has room for n. */
bool partition_is_sides(const struct partition *p, uint64_t *ret_sides, size_t *ret_n);
/* "n1, n2 / n3", or "n1 does not hear n3; n2 does not hear n1, n3". */
void partition_describe(const struct partition *p, const struct cluster_conf *conf, char *ret_text,
			size_t size);
/* "n1, n2" */
void partition_names(uint64_t nodes, const struct cluster_conf *conf, char *ret_text, size_t size);

/* Combines the cuts that all nodes report in their status, and the longest time until they end.
 * Returns false if there are none. */
bool partition_of_view(const struct cluster_view *view, struct partition *ret,
		       uint64_t *ret_left_ms);

#endif
