/* Which queued transactions a namespace has merged.
 *
 * A queue's id and a number do not identify a transaction: a replica that is cloned, or put back
 * from an image of its disk or memory, continues the queue with other ones. So MERGE_POSITIONS has
 * a checksum of each, in one row for each request. From where a copy departs from what was merged,
 * it is another writer: it must not take the original's versions and taints for its own.
 *
 * Invariants:
 *   - The row is in the same log entry, and in the same backups, as its transactions' effects.
 *   - It never expires, since an image may be of any age. That costs 8 bytes for a transaction.
 *   - Nothing is merged after a gap in a queue's numbers, or during a restore.
 *
 * Without FEATURE_MERGE_FORMAT_2 there is only each queue's last number and the time of that merge,
 * which backups lack. Times then tell which transactions are doubtful, and those are listed.
 *
 * Threads: the store's.
 */
#ifndef DROVER_AGENT_STORE_MERGE_POSITIONS_H
#define DROVER_AGENT_STORE_MERGE_POSITIONS_H

#include "agent/store/merge/resolve.h"

struct position {
	/* The caller sets these. */
	uint64_t queue;
	uint64_t ns;	   /* the id of the namespace in which it was written */
	uint64_t ahead_us; /* of the replica's clock */
	/* The number before the first new transaction; 0 after a gap. */
	uint64_t number;
	uint64_t writer;		  /* the queue's id in versions and taints */
	struct slice unmerged;		  /* the transactions to merge now; may be empty */
	uint64_t counted, counted_us;	  /* the position without checksums */
	uint64_t restored_us, unknown_us; /* as in MERGE_RESTORES; 0: none */
};

/* Finds the position in some consecutive transactions. ERR_REFUSED: a restore is unfinished.
 * ERR_NOT_FOUND: this namespace is neither the queue's nor a restored one. */
int position_find(struct position *p, struct namespace *ns, struct slice batch, struct err *e);
/* ERR_CONFLICT: the resolver's transaction may be in the data already. */
int position_admit(const struct position *p, struct resolver *m, struct err *e);
/* Records that the transactions up to this number are merged. */
int position_record(const struct position *p, struct resolver *m, uint64_t last, struct err *e);

#endif
