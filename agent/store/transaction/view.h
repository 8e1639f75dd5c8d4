/* The snapshot that a native transaction reads until its first write (transaction.h).
 *
 * A snapshot is a reader's connection, and sees only what SQLite has committed. A client that sends
 * one transaction after the other would thus pay for a commit of SQLite with each, and read through
 * a cache that this commit has just emptied. Therefore the only open transaction of a namespace
 * defers its snapshot: it reads on the writer, which has the same state until another client
 * arrives. The snapshot is taken then, before the other's request runs.
 *
 * Threads: the store's. */
#ifndef DROVER_AGENT_STORE_TRANSACTION_VIEW_H
#define DROVER_AGENT_STORE_TRANSACTION_VIEW_H

#include "agent/store/transaction/transact.h"

/* A query that takes longer is continued by another thread, because the store's thread serves all
 * of the group's writers. */
#define VIEW_QUERY_MS 5

/* Runs queries on the writer as it is, with the limits of readers. Then call view_recover(): after
 * an error of the disk or a lack of memory, SQLite may have rolled back everything. */
void view_run_here(struct namespace *ns, struct store_request *r, uint32_t ms_max,
		   bool *ret_writes);
int view_recover(struct namespace *ns, struct err *e);

/* Runs a step's queries as reader_execute() does; the first ones fix what the transaction sees.
 * r->status is ERR_TIMEOUT if they take too long for the store's thread and another can borrow the
 * snapshot (frozen.h).
 *
 * ERR_BUSY: data that the snapshot must include is not committed in SQLite yet, and cannot be at
 * the moment. ERR_LOCKED: a checkpoint needs a moment without readers. ERR_CONFLICT: the snapshot
 * is gone. Other errors may leave the namespace broken (steps_lost). */
int view_read(struct transaction *t, struct store_request *r, bool *ret_writes, struct err *e);

/* Call before these requests change anything: takes a transaction's deferred snapshot, unless all
 * the requests belong to that transaction. If it cannot be had, the transaction ends. An error
 * concerns the whole batch. */
int view_secure(struct namespace *ns, struct store_request *const *requests, size_t n,
		struct err *e);

/* The transaction writes or ends. */
void view_end(struct transaction *t);

#endif
