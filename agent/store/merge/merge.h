/* Merges the transactions that a replica has queued while it was cut off (branch.h).
 *
 * A transaction arrives as the rows that it changed, before and after, including the effects of
 * triggers and foreign keys. The leader compares each row with its own (resolve.h), and either
 * makes all changes or lists the whole transaction as a conflict (conflicts.h).
 *
 * Invariants:
 *   - A queue's position is in the same log entry as its transactions, so each is merged once and
 *     in order, however often it is sent.
 *   - Every transaction is applied, or listed, or was already executed under its client and
 *     sequence. Only a lock, or a failure of the node itself, makes the request fail instead.
 *   - Each stays a transaction of its own in the log, with its client, sequence and answer. A
 *     client that sends it again later gets that answer, or an error if it has conflicted.
 *
 * A request ends after some milliseconds, or when its entry is full, and returns the position.
 *
 * All operations are requests with the single statement MERGE_STATEMENT, whose first parameter is
 * the verb. The store trusts them, and runs them only if store_request.privileges_of is set.
 *
 * Threads: the store's.
 */
#ifndef DROVER_AGENT_STORE_MERGE_MERGE_H
#define DROVER_AGENT_STORE_MERGE_MERGE_H

#include "agent/store/base/options.h"
#include "agent/store/base/request.h"
#include "common/proto/queued.h"

/* The most that one transaction may change, so that an entry can hold it as a conflict. */
static inline uint64_t merge_bytes_max(uint64_t entry_bytes_max)
{
	return entry_bytes_max / 4;
}

struct run;

/* Of these requests, only those that retry or discard conflicts may become large writes. */
bool merge_needs_one_entry(const struct store_request *r);
int merge_run(struct run *run, const struct sql_statement *q, struct err *e);
/* Call it when the request is kept: remembers the clients of the transactions before its last one,
 * and counts those in *ordinal. */
int merge_keep(struct run *run, uint32_t *ordinal, struct err *e);

#endif
