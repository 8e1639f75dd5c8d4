/* The leader lease (6.4.1): a time in which no other leader can be elected, so that the leader's
 * commit index is a read index without a round of heartbeats.
 *
 * Every APPEND asks its receiver to neither vote nor campaign for lease_ms. It also carries the
 * time at which the leader stops relying on that: four fifths of lease_ms after sending, on the
 * leader's own clock, which includes suspension (raft_event.boot_ms). The follower grants the
 * request by returning that time. The lease lasts until the latest time that a majority has
 * returned. The leader promises nothing, because it steps down before it votes.
 *
 * Assumption: while a voter's monotonic clock advances by lease_ms, the leader's clock advances by
 * at least four fifths of that. Otherwise reads may be stale. Nothing else depends on it.
 *
 * Rules:
 *   - A promise depends only on the request, not on the follower's settings or links. A later
 *     request for less, or for nothing, does not shorten it.
 *   - A follower promises only as much as is recorded on its disk, and after a start it behaves as
 *     if it had just promised that. The record shrinks again with the requests, so a cluster
 *     without a lease never waits.
 *   - A node that has lost its disk abstains until its leader knows (follow.h). The leader then
 *     discards its earlier grants along with its acknowledgements.
 *   - Before a transfer or a membership change, the leader gives up all that it has requested,
 *     including grants still in transit, and it requests nothing until that is over. TIMEOUT_NOW
 *     and the resulting VOTE say what was given up, and release the voters from only that. So a
 *     late message of a failed transfer cannot break a later lease.
 *   - Once a later term has a leader, all earlier leases have ended, and so have their promises.
 */
#ifndef DROVER_AGENT_RAFT_LEASE_H
#define DROVER_AGENT_RAFT_LEASE_H

#include "agent/raft/raft_state.h"

/* Leader: adds the request to the update's APPENDs. Call it once they are all there. */
void raft_lease_request(struct raft *r, const struct raft_event *ev, struct raft_update *up);

/* Leader: ends the lease. Only grants of later requests can renew it. */
void raft_lease_give_up(struct raft *r);

/* Call with the first event. */
void raft_lease_start(struct raft *r, uint64_t now_ms);

/* Follower: handles the request in an APPEND of its leader. */
void raft_lease_grant(struct raft *r, const struct raft_event *ev);

/* The leader of `term` has given up the grants up to `until_ms`, on its clock. */
void raft_lease_release(struct raft *r, uint64_t term, uint64_t until_ms);

/* Before this time (as raft_event.now_ms), the node must neither vote nor campaign. */
uint64_t raft_lease_promised_ms(const struct raft *r);

/* Call when all updates up to `id` are durable. */
void raft_lease_persisted(struct raft *r, uint64_t id);

#endif
