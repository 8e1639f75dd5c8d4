/* Logs an event when another member goes down, and when it returns or is removed (LOGGED_LIVENESS
 * in common/proto/node_event.h). Every node logs what it sees itself, so the record needs neither a
 * quorum nor the absent node's disk.
 *
 * Voters and learners ping each other every second. A replica is present while it follows this
 * node, a voter or a learner, or else responds to a request: it may have changed to a source that
 * this node does not poll. A replica that was never seen is not reported.
 *
 * Absence is counted in rounds, not in time, so that a node that was paused blames no other.
 *
 * Threads: one, that of live_stats.h. The struct starts as zeros and must outlive the hub.
 */
#ifndef DROVER_AGENT_NODE_MEMBER_WATCH_H
#define DROVER_AGENT_NODE_MEMBER_WATCH_H

#include "common/config/conf.h"

#include <stdatomic.h>

struct service;

struct member_watch {
	struct watched_member {
		uint32_t id;	   /* 0: unused */
		unsigned missed;   /* consecutive rounds without a sign of life */
		uint64_t heard_ms; /* time of the last one, or of the first round */
		bool seen, reported;
		atomic_bool responded; /* set on the hub's threads */
	} members[CONF_NODES_MAX];
};

/* Call it about once a second. */
void member_watch_round(struct member_watch *w, struct service *svc);

#endif
