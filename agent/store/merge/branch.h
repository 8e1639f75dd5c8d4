/* A replica's own state of one namespace: the replicated state with its queued transactions on top.
 *
 * It is an overlay (sqlite/overlay.h) on a read transaction, so it costs no copy, and nothing
 * of it reaches the namespace's file. The queue is the only durable part: branch_rebase() builds
 * the state again by merging the queue into a newer base, exactly as the leader will (merge.h). A
 * transaction that conflicts with that base is no longer visible.
 *
 * Requests run as on a leader, with triggers and constraints. What they change is returned in the
 * queue's format. Schema changes, and changes that could not be merged, are rejected by name.
 *
 * Interactive transactions are serializable. Only one writes at a time, from its first write or
 * locking read to its end, while others may read. Earlier reads are repeated after each commit of
 * another, and a different result ends the transaction with ERR_CONFLICT.
 *
 * Bounds: OVERLAY_BYTES_MAX of changed pages, and the store's limits on transactions.
 *
 * Threads: one at a time, not the store's.
 */
#ifndef DROVER_AGENT_STORE_MERGE_BRANCH_H
#define DROVER_AGENT_STORE_MERGE_BRANCH_H

#include "agent/store/base/options.h"
#include "agent/store/base/request.h"
#include "common/proto/queued.h"

struct branch_options {
	struct store_options store; /* the group's */
	uint64_t ns, queue;
	uint32_t node;
	const char *node_name;
	bool marks_assignments; /* FEATURE_MERGE_FORMAT_3 */
	uint32_t (*privileges_of)(const struct store_request *r, struct slice user,
				  const struct slice *table);
	void *owner; /* put into the request passed to privileges_of() */
};

struct branch;
struct run;
struct statement;

int branch_new(struct branch **ret, const struct branch_options *o, struct err *e);
void branch_free(struct branch *b); /* NULL is fine */

/* Builds the state from what SQLite has committed in `dir`, and from those of the `queue`'s
 * transactions that this lacks. No transaction may be writing. After a failure there is no state.
 * ERR_NOT_FOUND: the namespace has no file. ERR_BUSY: try again. */
int branch_rebase(struct branch *b, const char *dir, struct slice queue, struct err *e);
bool branch_has_state(const struct branch *b);
uint64_t branch_index(const struct branch *b); /* of the namespace's newest entry in the base */
/* Whether the file in `dir` has newer entries. */
bool branch_is_behind(struct branch *b, const char *dir);

enum branch_outcome {
	BRANCH_ANSWERED, /* see the request's status; nothing was queued */
	BRANCH_QUEUED,	 /* it was committed: make the queue durable before anything is answered */
	BRANCH_REPEATED, /* the same request is in the queue already */
	BRANCH_WRITES,	 /* it needs to write, and may not yet; nothing was done */
	BRANCH_UNKNOWN,	 /* a step of a transaction that is not this branch's */
};

struct branch_write {
	bool allowed;
	struct queued head; /* number, flags, privileges, table_grants and user */
	struct buf *queue;  /* gets the transaction */
	size_t queue_bytes_max;
};

/* The branch must have a state. It may have none afterwards, if a commit failed. */
enum branch_outcome branch_run(struct branch *b, struct store_request *r,
			       const struct branch_write *write);

bool branch_is_writing(const struct branch *b); /* in an interactive transaction */
bool branch_has_transactions(const struct branch *b);
/* Ends the transactions whose time is up. */
void branch_expire(struct branch *b);

/* For run.c: rejects the statements that a branch cannot run. */
int branch_admit(struct run *run, const struct statement *st, struct err *e);

#endif
