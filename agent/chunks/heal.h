/* Makes the missing copies of one file system's chunks, on the node that leads its group.
 *
 * All its chunks are scanned when copies are missing, when a node was lost or has come back, and
 * periodically. Those that need a copy are queued, as many as decide_urgent holds, with the fewest
 * copies first. Then a few at a time are copied from node to node, and recorded in the metadata.
 * Copies on former members are removed from the metadata once there are enough others.
 *
 * Scanning takes at most 5% of the time. Copying is limited to the configured rate.
 *
 * Threads: one.
 */
#ifndef DROVER_AGENT_CHUNKS_HEAL_H
#define DROVER_AGENT_CHUNKS_HEAL_H

#include "agent/chunks/nodes.h"

struct heal {
	uint64_t volume;
	const char *namespace;
	uint64_t to_do; /* chunks that wait to be copied */
	struct decide_loads loads;
	bool crowded; /* some chunk is decide_crowded(), or may become so by dropping a copy */
	/* Private: */
	/* Chunks with too few copies, and without any, at the last look. Reports use FS_INFO. */
	uint64_t missing, lost;
	/* A hash of the nodes' states and of the counts of missing and lost chunks. When it
	 * changes, another scan may be worthwhile. */
	uint64_t situation;
	struct decide_urgent *urgent;
	size_t next;
	uint64_t looked_ms, rest_ms;
	uint64_t changes; /* chunk_nodes.changes at the last scan */
	bool again;	  /* another scan is needed */
	bool did_some;	  /* copies were made or moved since the last scan */
	bool failed;	  /* some copy of the last batch was not made */
	uint64_t idle_ms;
};

/* Does about a second's work. `info` is the newest about the file system. *ret_busy: there is more
 * to do at once. */
int heal_step(struct heal *h, struct chunk_asker *a, const struct fs_info *info,
	      struct chunk_nodes *nodes, uint64_t bytes_per_s, bool *ret_busy, struct err *e);
/* Whether the last scan found no chunk that needs and can get another copy, and is still
 * current. */
bool heal_is_content(const struct heal *h, const struct chunk_nodes *nodes);
/* Requests another scan, because the caller has changed copies. */
void heal_look_again(struct heal *h);
void heal_done(struct heal *h);

#endif
