/* Transactions over several requests: BEGIN … COMMIT, where the client may take its time in
 * between.
 *
 * A transaction is identified by (client, number) and consists of steps (common/proto/sql.h).
 *
 * WRITES AND LOCKING READS run on the leader's one writer connection, on the newest state plus the
 * transaction's own changes. These are kept as records. They are in SQLite, under a savepoint, only
 * until another request needs the writer; at the next step they are applied again (transact.h),
 * or only those that it needs (partial.h). At COMMIT they become part of a log entry. So an idle
 * transaction blocks only what it has locked.
 *
 *   - A request locks the rows and unique values that it changes, the parent keys that it refers to
 *     (lock/write_set.h), and what it reads under a lock (claims.h). Guards protect the absence of
 *     rows (guards.h). A schema change locks its tables; inside a transaction, the whole namespace.
 *   - If a lock is not available, the request is undone with ERR_LOCKED, waits in a queue, and runs
 *     again on the state of that time. The one that would close a cycle gets ERR_CONFLICT
 *     (lock/waits.h). Requests outside of transactions wait in the same way.
 *   - Locks are released as soon as COMMIT has been executed. An answer that may depend on a change
 *     that the cluster has not committed yet (lock/history.h) is held until it has (early.h).
 *     Losing leadership ends all transactions.
 *
 * NON-LOCKING READS take no locks. What they see depends on the level (common/proto/isolation.h):
 *
 *   - READ COMMITTED: the latest commits. That is a linearizable read on the client's node, or a
 *     read on the writer once the transaction has written or locked (nonlocking.h).
 *   - REPEATABLE READ: one snapshot, which the client's node takes at the first read, at the
 *     leader's confirmed commit index (frozen.h). The leader hears of the transaction only when it
 *     writes or locks. From then on it gets the reads that may concern those writes. It answers
 *     them if their tables are unchanged, and otherwise sends the transaction's rows, to be laid
 *     over the snapshot (nonlocking.h). The client's node passes its reads on with the next step.
 *     Overwriting a row that was read and has changed since is an ERR_CONFLICT (validate.h).
 *   - SERIALIZABLE: the same, and every step locks and guards all that it uses. COMMIT checks that
 *     each non-locking read would still give the same result. The transaction could then have run
 *     entirely at its COMMIT, or, if it only read, at its snapshot; so the log's order is a serial
 *     order.
 *   - Native: a snapshot on the leader until the first write (view.h), then the newest state.
 *     Writing any row that has changed since the snapshot, or since the first write, is an
 *     ERR_CONFLICT. Write skew is possible without SQL_LOCK. This is the level of the native
 *     protocol and HTTP, and of MySQL below feature level 3.
 *
 * ERR_CONFLICT always means that the transaction has ended without effect. Any other error undoes
 * only its step, and may leave locks (claims.h).
 *
 * No step may leave a dangling foreign key, not even a deferred one. Full-text and R-tree tables
 * keep state in the connection, so a step cannot write them (ERR_UNSUPPORTED). Automatic rowids:
 * reserve.h, ranges.h, regenerate.h. Long statements: offload.h. Many changes: large.h. Savepoints
 * work between steps, each command in a request of its own; a rollback to one keeps the locks taken
 * since.
 *
 * A transaction ends without effect when its client is idle or takes too long, when the sender of
 * its last step is gone (common/presence.h), when the node stops being leader, and when its
 * namespace is dropped; its next step then gets ERR_CONFLICT. COMMIT
 * carries a sequence number and is executed once, however often it is sent. If its answer was lost
 * and the client asks the next leader, ERR_CONFLICT guarantees that nothing was done.
 *
 * Limits: store_options.transactions. Threads: the store's, unless stated otherwise;
 * store_transactions_count() any.
 */
#ifndef DROVER_AGENT_STORE_TRANSACTION_TRANSACTION_H
#define DROVER_AGENT_STORE_TRANSACTION_TRANSACTION_H

#include "agent/store/base/options.h"
#include "agent/store/base/request.h"

/* FIRST, NEXT or ROLLBACK, which never create a log entry. */
static inline bool store_is_step(const struct sql_request *q)
{
	return q->step != SQL_STEP_NONE && q->step != SQL_STEP_COMMIT;
}

struct store_transactions {
	uint32_t open;	    /* begun and not ended */
	uint32_t snapshots; /* of isolated transactions (frozen.h) */
	uint32_t parked;    /* open ones that have written, but their writes are not in SQLite */
};

#endif
