/* Adds records to the current batch's entry that were written outside of the batch: those of a
 * transaction over several requests (transaction.h), and of a write that was offloaded (offload.h).
 *
 * Threads: the store's.
 */
#ifndef DROVER_AGENT_STORE_COMMIT_H
#define DROVER_AGENT_STORE_COMMIT_H

#include "agent/store/execute.h"

/* Executes a COMMIT. The request gets its own status; a returned error concerns the whole batch. */
int commit_step(struct batch *b, struct store_request *r, struct err *e);
/* Commits a request that was offloaded (offload_is_back). */
int commit_offload(struct batch *b, struct store_request *r, struct err *e);

#endif
