/* Records what later merges need to know about a write at the cluster: its versions (versions.h),
 * and for a request that a replica has forwarded, its receipt (executed.h).
 *
 * They are derived from the transaction's records and added to it, so they are replicated with it.
 * Nothing is done unless the namespace has CONFLICTS = 'MERGE'.
 *
 * Threads: the store's.
 */
#ifndef DROVER_AGENT_STORE_MERGE_STAMPS_H
#define DROVER_AGENT_STORE_MERGE_STAMPS_H

#include "agent/store/run/run.h"

/* Call it before a transaction's first record, and stamps_add() after its last. */
void stamps_watch(struct namespace *ns);
/* `events`: the transaction's (common/proto/table_event.h). */
int stamps_add(struct run *run, struct slice events, struct err *e);

#endif
