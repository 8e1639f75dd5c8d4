/* Keeps statistics up to date: on a group's leader, requests a sweep, which samples changed tables,
 * for each namespace that is due for one (agent/store/run/statistics.h), one at a time.
 *
 * Threads: the background's.
 */
#ifndef DROVER_AGENT_NODE_ANALYZE_H
#define DROVER_AGENT_NODE_ANALYZE_H

#include "agent/request/base/local_api.h"

/* Zeroed at first. It must live as long as the service. */
struct analyze {
	struct local_request request;
	struct buf body;
	atomic_bool asking;
	/* The last namespace that was served, so that each gets its turn. */
	uint32_t group;
	uint64_t namespace;
	char name[SQL_NAMESPACE_MAX];
};

void analyze_step(struct analyze *a, struct service *svc);

#endif
