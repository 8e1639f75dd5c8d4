/* RPC_SNAPSHOT: copies of this node's groups, made on demand.
 *
 * Threads: any; it only enqueues.
 */
#ifndef DROVER_AGENT_REQUEST_ADMIN_SNAPSHOT_COPIES_H
#define DROVER_AGENT_REQUEST_ADMIN_SNAPSHOT_COPIES_H

#include "agent/executor/job.h"

/* Copies the group that the request names, or all groups. */
void snapshot_copies_make(struct job *take_job);

#endif
