/* droverd --health: asks the running agent of a configuration whether it serves, for containers and
 * supervisors on machines without an HTTP client.
 *
 * It asks over the agent's own RPC address, with the node's own key and certificate, so that it
 * works without any user, password or HTTP address. The agent judges itself:
 * agent/request/report/health.h.
 *
 * Threads: call it before any others are started.
 */
#ifndef DROVER_AGENT_STARTUP_PROBE_H
#define DROVER_AGENT_STARTUP_PROBE_H

#include "common/config/conf.h"
#include "common/link.h"

/* Makes a hub that dials with this node's key and certificate, and accepts no links. */
int probe_open_hub(const struct agent_conf *conf, struct hub **ret_hub,
		   struct link_identity *ret_self, struct err *e);

/* Prints one line, and returns the exit code: 0 when requests may be sent to this node, else 1. */
int probe_health(const struct agent_conf *conf);

#endif
