/* Checks the invariants of transact.h, transaction.h and store.h that concern a whole store or
 * batch. Without INVARIANTS_ON (common/invariant.h) these functions do nothing.
 *
 * Threads: the store's.
 */
#ifndef DROVER_AGENT_STORE_TRANSACTION_AUDIT_H
#define DROVER_AGENT_STORE_TRANSACTION_AUDIT_H

#include "agent/store/namespace/state.h"

/* Call it between requests: the counts, locks and stamps of a namespace and its store agree with
 * the open transactions. */
void audit_transactions(const struct namespace *ns);
/* Call it after store_execute() has succeeded: the requests' outcomes agree with that state.
 * `has_entry`: the batch has made a payload. */
void audit_batch(const struct namespace *ns, struct store_request *const *requests, size_t n,
		 bool has_entry);

#endif
