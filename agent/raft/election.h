/* Terms, votes and campaigns.
 *
 * follower -> pre-candidate -> candidate -> leader. A pre-candidate asks whether a majority would
 * vote for it, without raising its term (9.6), so a node that returns from a partition disturbs
 * nobody. A node that hears from a leader grants neither pre-votes nor votes (4.2.3), except in a
 * transfer or after its own link to that leader was reported broken. A lease binds it even
 * then (lease.h).
 *
 * Vote requests and granted votes are sent only after term and vote are durable:
 * raft_election_durable() sends them.
 */
#ifndef DROVER_AGENT_RAFT_ELECTION_H
#define DROVER_AGENT_RAFT_ELECTION_H

#include "agent/raft/raft_state.h"

/* Starts a new term as follower of an unknown leader. Discards votes, reads and the information
 * about the last leader. `vote` is the candidate that gets this node's vote at once, or 0. */
void raft_election_new_term(struct raft *r, const struct raft_event *ev, struct raft_update *up,
			    uint64_t term, raft_id vote);

/* Gives up leadership or a campaign without changing the term. */
void raft_election_step_down(struct raft *r, const struct raft_event *ev, struct raft_update *up);

/* Restarts the election timeout with a random value from [min, 2 * min). */
void raft_election_rewind(struct raft *r, const struct raft_event *ev);

/* Starts a campaign, or repeats its requests, when it is time. A node that may not campaign then
 * only considers its leader lost. Not for leaders. */
void raft_election_tick(struct raft *r, const struct raft_event *ev, struct raft_update *up);

/* Campaigns at once because the leader has requested it (3.10). */
void raft_election_transfer(struct raft *r, const struct raft_event *ev, struct raft_update *up);

/* Call when term and vote have become durable. */
void raft_election_durable(struct raft *r, const struct raft_event *ev, struct raft_update *up);

/* Call when the link to `peer` has broken. If it is the leader, an election may come sooner. */
void raft_election_link_down(struct raft *r, const struct raft_event *ev, raft_id peer);

/* Handles PRE_VOTE, PRE_VOTE_REPLY, VOTE and VOTE_REPLY. A term higher than ours has not been
 * adopted yet. */
void raft_election_receive(struct raft *r, const struct raft_event *ev, struct raft_update *up);

/* When raft_election_tick must be called; UINT64_MAX: never (leaders; learners without a
 * leader). */
uint64_t raft_election_deadline_ms(const struct raft *r);

#endif
