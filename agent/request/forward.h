/* Forwards requests of the local API that this node cannot serve to a node that can.
 *
 * A protocol inside the agent (local_api.h) always asks its own node. If the request fails there
 * because another node leads, or because leadership was lost in the meantime, a cluster client
 * (common/client.h) takes over and looks for the leader until the request's deadline. The client
 * logs in as this node, so the user's rights are checked here first: a reader's request is
 * forwarded as one that must not write, and every request names the privileges that its user lacks.
 *
 * A write that had started here is sent again only if it has (client, sequence), so that it is
 * executed once. As it may have been executed already, any later failure is answered with "outcome
 * unknown".
 *
 * The steps of a transaction are forwarded one by one. Only a COMMIT is ever sent twice.
 *
 * The result of a change to namespaces, users or grants is held until this node has applied it, so
 * that the client's next statement here sees it.
 *
 * If the requester no longer waits (local_request.stop), the request is also ended on the other
 * node, a moment later (forward_watch).
 *
 * Once this node has known no leader of a group for request_ms (leader_watch.h), that group's
 * requests fail at once with ERR_NO_QUORUM, and so do those in progress. The exceptions are a write
 * that may have been executed, and a later step of a transaction, which gets ERR_CONFLICT.
 *
 * Bounds: FORWARD_MAX requests at a time; more get ERR_BUSY.
 *
 * Threads: any.
 */
#ifndef DROVER_AGENT_REQUEST_FORWARD_H
#define DROVER_AGENT_REQUEST_FORWARD_H

#include "agent/executor/job.h"

#define FORWARD_MAX 8192

struct forwarder;

/* Enables forwarding. The program calls it, not the node: a simulated node has no cluster
 * client. */
int forward_start(struct service *svc, struct err *e);
/* Starts the thread that ends requests whose requester no longer waits, or that have no leader. */
int forward_watch(struct service *svc, struct err *e);
/* Fails the requests in progress. */
void forward_stop(struct service *svc);

/* Takes back the forwarded jobs for which wanted() is true, and passes them to offline_takes_back()
 * to be queued as offline writes. The requests that were sent are not cancelled, and may still be
 * executed. */
void forward_recall(struct service *svc, bool (*wanted)(const struct job *job));

/* client_fetch(), for the rest of a result that another node has begun to send. */
int forward_fetch(struct service *svc, struct sql_stream stream, bool cancel, rpc_done *done,
		  void *ctx, struct err *e);

#endif
