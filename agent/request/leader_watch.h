/* Measures how long this node has known no leader of each group, so that requests stop waiting for
 * a quorum that is gone (enum executor_leader).
 *
 * Only time in which the node has run counts: after a start or a pause it gets the whole of
 * request_ms to find a leader.
 *
 * A replica knows the leader that its source reports. Without a source it may still be able to
 * forward requests, so its time then counts only while it is isolated.
 */
#ifndef DROVER_AGENT_REQUEST_LEADER_WATCH_H
#define DROVER_AGENT_REQUEST_LEADER_WATCH_H

#include "agent/request/base/service.h"

/* Initially all zero. */
struct leader_watch {
	uint64_t updated_ms;
	uint64_t known_ms[CORE_GROUPS_MAX];
};

/* Updates the state of every executor. One thread calls it several times a second. isolated: this
 * node has no RPC connection to any voter or learner. */
void leader_watch_update(struct leader_watch *w, struct service *svc, bool isolated);
/* Is EXECUTOR_LEADER_KNOWN as soon as there is a leader, without waiting for an update. Any thread.
 */
enum executor_leader leader_watch_state(struct service *svc, uint32_t group);
/* Is this a replica without a source? */
bool leader_watch_lacks_source(struct service *svc);

#endif
