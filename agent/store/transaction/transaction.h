/* Transactions over several requests: BEGIN … COMMIT, where the client may take its time in
 * between.
 *
 * A transaction is identified by (client, number) and consists of steps (common/proto/sql.h):
 * requests that come through store_execute() like all others. Isolation:
 *
 *   - Until its first write a transaction reads one snapshot: what was committed when it first
 *     read. The same query gets the same answer.
 *   - From its first write on it reads and writes the newest state, including its own writes.
 *   - A write fails with ERR_CONFLICT if another client has committed a change of one of its rows
 *     since the snapshot (or since the first write, if nothing was read before): the first to
 *     commit wins. The transaction has then ended without effect, and may be started again.
 *   - A write to a row that another open transaction has written fails with ERR_LOCKED. This also
 *     holds for requests outside of transactions. Only that request is undone; the caller may try
 *     it again when store_transactions_ended() has changed. In a deadlock, the request that closed
 *     the cycle gets ERR_CONFLICT.
 *
 * So there are no dirty reads and no lost updates, even if a value is read first and then written
 * back. Two anomalies are possible: a read after the first write may see commits of others that an
 * earlier read did not show; and two transactions may each read what the other one writes, and both
 * commit (write skew). Clients that must exclude this read with SQL_LOCK, which locks the returned
 * rows as if written (or their tables, if the rows cannot be determined).
 *
 * An idle transaction blocks nobody. The rows that it wrote are kept as records. They are in
 * SQLite, under a savepoint, only until another request needs the writer. Then the transaction is
 * parked: the savepoint is rolled back, and at the transaction's next step the records are applied
 * again. At COMMIT they become its part of a log entry, together with the writes of others.
 *
 * Row locks: locks.h. Where they are not enough:
 *   - foreign keys: while a transaction has written rows that refer to a table, nobody else may
 *     delete from that table or change its keys, and vice versa. No step may leave a dangling key,
 *     not even a deferred one;
 *   - unique keys: if two transactions insert the same value, the first to commit wins; the other
 *     gets ERR_CONFLICT at its next step;
 *   - automatic rowids: reserve.h;
 *   - schema changes (CREATE, ALTER, DROP …): they wait for all transactions that have written in
 *     the namespace, and block other writers there until COMMIT;
 *   - full-text and R-tree tables cannot be written in a transaction over several requests, because
 *     they keep state of their own in the connection. ERR_UNSUPPORTED.
 *
 * Savepoints work between steps (each command in a request of its own). A rollback to a savepoint
 * keeps the locks taken since. Neither savepoints nor failed queries end the snapshot; with
 * SQL_REPEATABLE, nor does a write that fails or changes no row, unless it runs aside (aside.h).
 *
 * A transaction ends without effect when its client is idle or takes too long, when the node stops
 * being leader, and when its namespace is dropped; its next step then gets ERR_CONFLICT. COMMIT
 * carries a sequence number and is executed once, however often it is sent. If its answer was lost
 * and the client asks the next leader, ERR_CONFLICT guarantees that nothing was done.
 *
 * Limits: store_options.transactions. Threads: the store's, unless stated otherwise;
 * store_transactions_count() any.
 */
#ifndef DROVER_AGENT_STORE_TRANSACTION_TRANSACTION_H
#define DROVER_AGENT_STORE_TRANSACTION_TRANSACTION_H

#include "agent/store/store.h"

/* FIRST, NEXT or ROLLBACK, which never create a log entry. */
static inline bool store_is_step(const struct sql_request *q)
{
	return q->step != SQL_STEP_NONE && q->step != SQL_STEP_COMMIT;
}

struct store_transactions {
	uint32_t open;	 /* begun and not ended */
	uint32_t parked; /* … and have written, but their writes are not in SQLite */
};

#endif
