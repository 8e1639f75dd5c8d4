/* Lag: how far a node is behind the leader of a group, in entries and in time.
 *
 * It is measured against what the leader has committed, not against the entries that this node
 * happens to have. A follower that is cut off, or has a slow link or disk, knows its lag from the
 * leader's messages and from their absence (pace.h); the leader knows the lag of each member.
 * `drover status`, the metrics and /health all use these functions.
 *
 * Threads: any.
 */
#ifndef DROVER_AGENT_REQUEST_REPORT_LAG_H
#define DROVER_AGENT_REQUEST_REPORT_LAG_H

#include "agent/consensus/core.h"
#include "agent/net/peers.h"

/* Data that all groups share, queried once. */
struct lag_scene {
	struct service *service;
	uint32_t peers_n;
	struct peer_state peers[CONF_NODES_MAX];
};
void lag_look(struct service *svc, struct lag_scene *ret_scene);

struct lag {
	uint64_t entries;
	/* Age of the oldest committed entry that the node lacks, or time since a leader was
	 * heard. */
	double ms;
	uint64_t silent_ms; /* time without a message from a leader; 0: one is heard */
};
/* For how long no leader of the group was heard; 0 if that is not longer than an election. */
uint64_t lag_silence(struct service *svc, uint32_t group);
/* This node's lag; v: from service_view, `applied`: the index its data have reached. */
void lag_own(const struct lag_scene *s, uint32_t group, const struct core_view *v, uint64_t applied,
	     struct lag *ret_lag);
/* On the leader: the lag of the i-th member, from its acknowledgements. false: it has not
 * acknowledged anything since this node leads. */
bool lag_of_member(const struct lag_scene *s, uint32_t group, const struct core_view *v, unsigned i,
		   struct lag *ret_lag);

#endif
