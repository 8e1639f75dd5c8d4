/* Lets a transaction change as much as a single write may, with bounded memory.
 *
 * RECORDS. When they approach the size of a log entry, the step is undone and repeated with a
 * `struct large_write` attached. That holds all but the newest records, in parts. If they do not
 * fit into one entry, COMMIT is logged as a large write is (rows/large_write.h).
 *
 * LOCKS. A transaction that would exceed the number of row locks takes table locks instead, and
 * gives up the row locks that these cover. It waits for them as for any lock. From then on nobody
 * knows which rows it has written: its steps need all its records (partial.h), and its COMMIT
 * counts as changing everything (lock/history.h).
 *
 * Where large writes are not possible, both limits make the step fail with ERR_LIMIT.
 *
 * Threads: the store's.
 */
#ifndef DROVER_AGENT_STORE_TRANSACTION_LARGE_H
#define DROVER_AGENT_STORE_TRANSACTION_LARGE_H

#include "agent/store/transaction/transact.h"

/* How many bytes t->records may have during this step. */
size_t large_records_max(const struct transaction *t, const struct store_request *r);
/* Call it when a step was undone for exceeding that. Returns whether another try has more space. */
bool large_begin(struct transaction *t, const struct store_request *r);
/* The memory of the records that are not in t->records. */
uint64_t large_memory_bytes(const struct transaction *t);

/* As locks_take(), for a write set that claims_admit() has passed. It may change the set, and then
 * also fails as claims_admit() does. */
int large_take_locks(struct transaction *t, struct store_request *r, struct write_set *set,
		     struct lock_moment now, struct err *e);

#endif
