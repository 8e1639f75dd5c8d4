/* Has all nodes prepare a schema change, while its request waits on the leader
 * (agent/store/online/online.h).
 *
 * A thread asks this node and the other members every POLL_MS, which also renews their leases. When
 * they are ready, it submits the request again. It does not wait for members that are unreachable,
 * behind in the log or have failed; nor for longer than it took this node, or 10 s if that is more.
 * Those members execute the change when they apply it. A VACUUM has no entry, so it also waits for
 * members that are behind, and fails if a member lacks the space for it.
 *
 * No time limit applies. The deadline of this node's own clients is extended. Others get ERR_BUSY
 * with REASON_SCHEMA_CHANGE_RUNNING before theirs, and send the request again; so does a client
 * whose leader has changed. The preparation ends when the request is cancelled or no longer
 * repeated.
 *
 * Threads: any.
 */
#ifndef DROVER_AGENT_REQUEST_ADMIN_CHANGE_H
#define DROVER_AGENT_REQUEST_ADMIN_CHANGE_H

#include "agent/executor/job.h"

#include <jansson.h>

/* For a request with AWAITS_PREPARATION. */
void change_prepare(struct job *take_job);
/* RPC_PREPARE. The response is u8 is working, u8 is behind, and a message if a limit, such as the
 * disk's size, has made the preparation fail. */
void change_call(struct service *svc, struct rpc_call *take_call);

/* Appends a row of system.transactions for each waiting request. Cancels the one with the id
 * `kill`, and returns whether there is one. */
bool change_inspect(struct service *svc, json_int_t kill, json_t *rows);
/* Is a request of this group waiting for its preparation? */
bool change_is_preparing(struct service *svc, uint32_t group);
/* Waits until the threads have ended. The service must be stopping. */
void change_stop(struct service *svc);

#endif
