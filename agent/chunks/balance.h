/* Rebalances one file system's chunks, so that a node that joins gets its share. It runs on the
 * leader of the file system's group.
 *
 * After heal.h has scanned all chunks, and none needs a copy, each node's usage is compared with
 * its capacity. If that is very uneven (decide.h), one pass over the chunks moves copies from
 * fuller nodes to emptier ones, at half the healing rate. Then heal.h scans again. The same is done
 * for chunks whose copies share a zone needlessly.
 *
 * A move makes the new copy first. Then one request records it as good, and the old one as bad if
 * enough others are good; so never fewer are recorded than wanted. The old copy's node drops it
 * when the others have proven good (tidy.h).
 *
 * Threads: one.
 */
#ifndef DROVER_AGENT_CHUNKS_BALANCE_H
#define DROVER_AGENT_CHUNKS_BALANCE_H

#include "agent/chunks/heal.h"

struct balance {
	/* Private: */
	uint64_t looked_ms; /* heal.looked_ms of the last scan that was evaluated */
	bool going;
	/* Disk use is uneven. If false, only chunks with several copies in one zone are moved. */
	bool uneven;
	struct decide_loads loads;
	uint64_t session, number; /* the chunks up to this one are done */
	uint64_t moved;
	bool unsettled; /* some chunks still had a copy too many, and may be moved later */
	uint64_t again_ms, pause_ms; /* when to request the next scan (0: never); the backoff */
};

/* Does about a second's work, if there is any; call it after heal_step, when that has nothing to
 * do. *ret_busy: there is more. */
int balance_step(struct balance *b, struct heal *h, struct chunk_asker *a,
		 const struct fs_info *info, struct chunk_nodes *nodes, uint64_t heal_bytes_per_s,
		 bool *ret_busy, struct err *e);

#endif
