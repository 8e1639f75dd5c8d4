/* What to do with copies of chunks, decided from what the metadata and the nodes say.
 *
 * A copy counts if it is good, and on a node that is up or has been away only briefly. A chunk with
 * fewer of them than its file system wants is copied, from a node that is up to another one.
 *
 * When a node comes back after its copies were replaced, some chunks have too many. A rank, a hash
 * of chunk and node, decides which node drops its copy, without any coordination: a node drops its
 * own copy after it has verified that enough copies of lower rank are good. So the copies of the
 * lowest ranks stay, however many nodes decide at the same time, and whatever each of them knows.
 *
 * Copies are moved from nodes that hold much of a file system, relative to their capacity, to those
 * that hold little. Each move leaves the fuller node at least as full as the emptier one, so
 * rebalancing terminates.
 *
 * Zones take priority over space. A new copy goes to a zone that has none, if a node there can take
 * it. A copy that shares its zone with another is moved to such a zone, and no move makes copies
 * share one. Ranks ignore zones, since nodes may disagree about those; if dropping a copy leaves
 * the others in one zone, a later move spreads them again.
 *
 * Threads: pure.
 */
#ifndef DROVER_AGENT_CHUNKS_DECIDE_H
#define DROVER_AGENT_CHUNKS_DECIDE_H

#include "common/config/conf.h"
#include "common/proto/fs.h"

enum decide_state {
	DECIDE_UP,
	DECIDE_AWAY, /* expected back soon */
	DECIDE_LOST, /* away for too long, or removed from the cluster */
};

struct decide_node {
	uint32_t id;
	enum decide_state state;
	uint64_t free_bytes;
	uint64_t room_bytes; /* capacity: free space plus the space of its chunks and trash */
	uint32_t zone;	     /* member_zone_number(); 0: none, which is like a zone of its own */
};

/* The nodes that the decisions are about. Others are lost. */
struct decide_nodes {
	const struct decide_node *list;
	size_t n;
};

/* Counts the good copies on nodes that are not lost. */
unsigned decide_good(const struct fs_chunk *c, struct decide_nodes nodes);

/* Which node is to get a copy, and from which. More free space makes a node more likely. false: the
 * chunk needs none, or there is no source, or no node with room. A damaged copy is replaced if no
 * other node can take one. */
bool decide_heal(const struct fs_chunk *c, unsigned copies, struct decide_nodes nodes,
		 uint64_t random, uint32_t *ret_from, uint32_t *ret_to);

/* Lists the other nodes whose good copies can replace that of `node`, which may drop its own once
 * `copies` of them are verified. Returns their number; 0: the copy must stay. */
unsigned decide_extra(const struct fs_chunk *c, unsigned copies, uint32_t node,
		      uint32_t *ret_others);

/* How many bytes of one file system's good copies each node has. */
struct decide_loads {
	size_t n;
	struct decide_load {
		uint32_t node;
		uint64_t bytes;
	} of[CONF_NODES_MAX];
};
void decide_loads_add(struct decide_loads *l, const struct fs_chunk *c);

/* Has one node so much less than another that copies should be moved? Not for small differences,
 * which come and go with the files. */
bool decide_uneven(struct decide_nodes nodes, const struct decide_loads *l);
/* Do two good copies share a zone, while a node that is up is in a zone without one? */
bool decide_crowded(const struct fs_chunk *c, struct decide_nodes nodes);
/* Whether to move a copy from the fullest node that has one to the emptiest that can take one. If
 * so, the loads are updated. Only chunks with exactly `copies` copies, all good, are moved. */
bool decide_move(const struct fs_chunk *c, unsigned copies, struct decide_nodes nodes,
		 struct decide_loads *l, uint32_t *ret_from, uint32_t *ret_to);

/* The chunks with the fewest copies, of all that are added. */
#define DECIDE_URGENT_MAX 2048
struct decide_urgent {
	size_t n;
	struct decide_row {
		unsigned good;
		struct fs_chunk chunk;
	} rows[2 * DECIDE_URGENT_MAX];
};
void decide_urgent_add(struct decide_urgent *u, const struct fs_chunk *c, unsigned good);
/* Sorts them, the fewest copies first, and leaves at most DECIDE_URGENT_MAX. */
void decide_urgent_sort(struct decide_urgent *u);

/* The default of files_reserve_mb, in bytes: the space that chunks leave free on such a disk. */
uint64_t decide_reserve(uint64_t disk_bytes);

#endif
