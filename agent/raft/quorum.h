/* Members, voters, and what a majority of the voters has reached.
 *
 * A quorum is a majority of the voters in the configuration in force, including this node if it is
 * a voter. Learners do not count.
 */
#ifndef DROVER_AGENT_RAFT_QUORUM_H
#define DROVER_AGENT_RAFT_QUORUM_H

#include "agent/raft/raft_state.h"

/* The peer with that id, which may be this node; NULL if it is not a member. */
struct raft_peer *raft_peer_find(struct raft *r, raft_id id);

bool raft_votes(const struct raft *r, raft_id id);
unsigned raft_voters(const struct raft *r);

/* The highest value that a majority of the voters has reached. */
uint64_t raft_quorum_match(const struct raft *r); /* durable up to here */
uint64_t raft_quorum_round(const struct raft *r); /* answered this round of heartbeats */
uint64_t raft_quorum_heard_ms(const struct raft *r, uint64_t now_ms);

/* In the current campaign: whether a majority has granted its vote; whether none can any more. */
bool raft_quorum_granted(const struct raft *r);
bool raft_quorum_refused(const struct raft *r);

/* The latest end of a lease that a majority has granted. */
uint64_t raft_quorum_lease_ms(const struct raft *r);

#endif
