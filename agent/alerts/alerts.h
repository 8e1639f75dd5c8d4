/* Alerts: the cluster posts to a webhook when an incident begins and ends (decider.h).
 *
 * Only the target is in the log, as the secret row `alerts` of group 0:
 *
 *   {"url", "heartbeat", "authorization", "ca", "ignore": [KIND], "delay_ms", "epoch"}
 *
 * The epoch stays the same until alerts are disabled; nodes share incidents only within one.
 * Each voter and learner keeps {"target", "index", "incidents"} in the file `alerts` of its data
 * directory, because a node that restarts without a quorum may be unable to apply its log. If that
 * file cannot be written, alerts go on from memory.
 *
 * RPC_ALERTS takes a JSON object with an "op". From admins, and answered with the status:
 *
 *   status
 *   enable "target", disable   at the leader of group 0
 *   test                       posts to both URLs; adds "failure", which is empty if they succeed
 *
 * From nodes:
 *
 *   survey    has "epoch", the "digest" of the sender's incidents, and the "incidents" if they have
 *             changed. Returns "hears", the ids of the members that the receiver hears; "problems",
 *             "led", "leads", "active" and "claims", as in struct surveyed (decider.h); and its
 *             "incidents" if the digests still differ after merging.
 *   stopping  announces the sender's orderly stop
 *
 * Threads: "alerts" runs the rounds, "alerts-post" makes one request, and "alerts-call" serves one
 * RPC. Nothing waits for them, not even a shutdown.
 */
#ifndef DROVER_AGENT_ALERTS_ALERTS_H
#define DROVER_AGENT_ALERTS_ALERTS_H

#include "common/err.h"

struct service;

/* The service must exist until the process ends. A read replica only answers surveys. */
int alerts_start(struct service *service, struct err *e);
/* Tells the other nodes that this stop is intended. Waits up to half a second for them. */
void alerts_stop(struct service *service);

#endif
