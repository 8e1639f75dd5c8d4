/* Which queued transactions a namespace has merged.
 *
 * A queue's id and a number do not identify a transaction: a replica that is cloned, or put back
 * from an image of its disk or memory, continues the queue with other ones. So MERGE_POSITIONS has
 * a checksum of each, in one row for each request. From where a copy departs from what was merged,
 * it is another writer: it must not take the original's writes (versions.h) and conflicts (taint.h)
 * for its own.
 *
 * Invariants:
 *   - The row is in the same log entry, and in the same backups, as its transactions' effects.
 *   - It never expires, since an image may be of any age. That costs 8 bytes for a transaction.
 *   - Nothing is merged after a gap in a queue's numbers, or during a restore.
 *
 * Without FEATURE_MERGE_FORMAT_2 there is only each queue's last number and the time of that merge,
 * which backups lack. Times then tell which transactions may have been merged already, and those
 * are listed as conflicts.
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
	uint64_t ahead_us; /* how far the replica's clock is ahead */
	/* The number before the first new transaction; 0 after a gap. */
	uint64_t number;
	/* The id under which its writes and conflicts are recorded (versions.h, taint.h). */
	uint64_t writer;
	struct slice unmerged; /* the transactions to merge now; may be empty */
	/* The queue's last merged number as recorded without checksums, and the time of that
	 * merge. */
	uint64_t counted, counted_us;
	/* When the last restore ended, and up to which time its backup may contain queued writes
	 * that MERGE_POSITIONS lacks; 0: none. */
	uint64_t restored_us, unknown_us;
};

/* Finds the position in some consecutive transactions. ERR_REFUSED: a restore is unfinished.
 * ERR_NOT_FOUND: this namespace is neither the queue's nor a restored one. */
int position_find(struct position *p, struct namespace *ns, struct slice batch, struct err *e);
/* ERR_CONFLICT: the resolver's transaction may be in the data already. */
int position_admit(const struct position *p, struct resolver *m, struct err *e);
/* Records that the transactions up to this number are merged. */
int position_record(const struct position *p, struct resolver *m, uint64_t last, struct err *e);

#endif
