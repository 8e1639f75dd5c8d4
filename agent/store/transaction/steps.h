/* Executes the steps of transactions over several requests (transaction.h). COMMIT is not here,
 * since it is part of an entry (execute.h).
 *
 * Threads: the store's.
 */
#ifndef DROVER_AGENT_STORE_TRANSACTION_STEPS_H
#define DROVER_AGENT_STORE_TRANSACTION_STEPS_H

#include "agent/store/transaction/transact.h"

/* Executes ROLLBACK and the steps that a snapshot can answer. steps_write does the others. */
int steps_read(struct namespace *ns, struct store_request *const *requests, size_t n,
	       struct err *e);
/* Runs the other steps on the writer, each under its transaction's savepoint. */
int steps_write(struct namespace *ns, struct store_request *const *requests, size_t n,
		uint64_t now_us, struct err *e);

/* Whether finding this request's transaction, or reading its snapshot, has lost unflushed changes.
 * If so, the error concerns the whole batch, not the client. 0: nothing was lost. */
int steps_lost(const struct namespace *ns, const struct store_request *r, struct err *e);

/* Call before a client's request runs: begins its write set. */
void steps_watch(struct run *run);
/* Checks whether a request or step may make the changes that it has just made. */
int steps_admit(struct run *run, struct err *e);
/* transact_resume(), which also records its duration in r->resumed_us for a large transaction. */
int steps_resume(struct transaction *t, struct store_request *r, struct err *e);
/* Ends a transaction because of a failed step, and writes the error message. */
void steps_fail(struct transaction *t, struct store_request *r);
/* Like steps_fail(), for a transaction that may be live (have its writes in SQLite). Returns an
 * error if the failure concerns the whole batch. */
int steps_abort(struct transaction *t, struct store_request *r, struct err *e);

/* Checks whether the transaction's records may grow to this many bytes (ERR_LIMIT). The second
 * function records that they have. */
int steps_admit_bytes(struct transaction *t, size_t bytes, struct err *e);
void steps_count_bytes(struct transaction *t);

#endif
