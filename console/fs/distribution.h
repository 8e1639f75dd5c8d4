/* Chooses the node that gets the next copy of a chunk, and the node to read a chunk from.
 *
 * Responsive nodes are preferred, then those with unanswered requests, then disconnected ones.
 * Among equals, a new copy goes to a zone that has none yet. Next, a node on this machine is
 * preferred for the first copy and for reads. Other copies are placed at random, weighted by free
 * space: a node with twice as much gets twice as many.
 *
 * Threads: pure.
 */
#ifndef DROVER_CONSOLE_FS_DISTRIBUTION_H
#define DROVER_CONSOLE_FS_DISTRIBUTION_H

#include "common/prng.h"

#define DISTRIBUTION_NODES_MAX 64 /* one bit each in a set */

struct distribution_node {
	bool near;   /* on this machine */
	bool up;     /* there is a connection */
	bool silent; /* has left requests unanswered since it was last heard */
	bool full;
	uint64_t free_bytes;
	uint32_t zone; /* member_zone_number(); 0: none, which is like a zone of its own */
};

/* Returns an index into `nodes` that is in `among`, or -1. `used`: nodes that have, or are getting,
 * the other copies. */
int distribution_for_copy(const struct distribution_node *nodes, unsigned n, uint64_t among,
			  uint64_t used, struct prng *random);
int distribution_for_read(const struct distribution_node *nodes, unsigned n, uint64_t among,
			  struct prng *random);

/* What can be stored if each chunk needs `copies` distinct nodes: the largest x for which the sum
 * of min(free_bytes, x) is at least copies * x. */
uint64_t distribution_room(const uint64_t *free_bytes, unsigned n, unsigned copies);

#endif
