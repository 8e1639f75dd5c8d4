/* RPC_OFFLINE, with which admins inspect a replica's queues. It does not need the cluster.
 *
 *   {"op":"list"}    -> {"time_us":…,"queues":[{"queue":"shop-7","state":"set_aside"},…]}
 *                       A "live" one also has "namespace", "transactions", "oldest_us" and "bytes".
 *   {"op":"read","queue":…,"offset":N}  -> the next bytes of its file; none at the end
 *   {"op":"remove","queue":…,"merged":false}   only if it is set aside
 *
 * A live queue's name includes a part of its id, so a read never continues in a later queue.
 * A removal is recorded as an event.
 *
 * Threads: the offline thread.
 */
#ifndef DROVER_AGENT_REQUEST_OFFLINE_QUEUE_CALLS_H
#define DROVER_AGENT_REQUEST_OFFLINE_QUEUE_CALLS_H

#include "agent/request/offline/backlog.h"

void queue_calls_answer(struct service *svc, const struct backlog *backlogs,
			struct rpc_call *take_call);

#endif
