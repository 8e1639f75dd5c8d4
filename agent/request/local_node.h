/* The part of the local API (base/local_api.h) that concerns the whole node. Threads: any. */
#ifndef DROVER_AGENT_REQUEST_LOCAL_NODE_H
#define DROVER_AGENT_REQUEST_LOCAL_NODE_H

#include "agent/request/base/local_api.h"

struct local_health {
	uint64_t uptime_ms;
	uint32_t groups, groups_led; /* groups with a leader that this node knows */
	uint32_t leaders[LOCAL_GROUPS_MAX];
	uint32_t nodes_n, missing_n; /* members; those that should be reachable but are not */
	struct {
		uint32_t id;
		char name[LINK_NAME_MAX];
		bool up;
		bool replica; /* a replica is connected only to its source */
	} nodes[CLIENT_NODES_MAX];
};
void local_health(struct service *svc, struct local_health *ret_health);
/* The status of a member, which may be this node. false: it has not reported recently. */
bool local_member(struct service *svc, uint32_t id, struct neighbour *ret_member);

/* Would a transaction in this namespace run at this replica (offline/offline.h)? */
bool local_is_offline(struct service *svc, struct slice namespace);

#endif
