/* The balancer: moves the groups that this node leads to where leader_choice.h wants them.
 *
 * There is no coordinator. Every voter knows all leaders and the stored preferences, and gives away
 * one group at a time, at random intervals so that two nodes seldom decide at once.
 *
 * A node is ready to get a group if all of these hold:
 *   - It is a voter, and is not being demoted or removed.
 *   - This node has heard it steadily (struct steadiness).
 *   - It says in its answers to AppendEntries that it is willing: it is not stopping or rejoining,
 *     has been fit steadily (fitness.h), and applies entries within balance_lag_ms. Older releases
 * never say so.
 *   - Just before the move, it acknowledges three entries in a row within balance_lag_ms of their
 *     commit. That measures its disk and link against the majority's, and works at any distance. An
 *     idle group gets empty entries for it.
 *
 * A group rests for the settle time after each change of leader. A move that cannot be made
 * (handover.h) is tried again after growing pauses. A node that was given a group by an
 * administrator follows only pins for balance_hold_s, until it restarts, or until the preferences
 * change. Nothing is moved below FEATURE_PLACEMENT.
 *
 * An election looks only at the logs, so its winner may have much left to apply. Such a leader
 * gives the group to any willing voter, without the other conditions, unless balancer_hold applies.
 *
 * Threads: the loop's, except for balancer_report.
 */
#ifndef DROVER_AGENT_CONSENSUS_BALANCER_H
#define DROVER_AGENT_CONSENSUS_BALANCER_H

#include "agent/consensus/handover.h"

struct balancer;

/* NULL: no memory. It exists until the process ends. */
struct balancer *balancer_new(struct loop *l);

/* Call it after each round of the loop. Lowers *deadline_ms to when it must be called again. */
void balancer_run(struct balancer *b, struct core_now t, uint64_t *deadline_ms);

/* Adds this node's flags to a message that it sends. */
void balancer_sends(const struct balancer *b, uint32_t group, struct raft_message *m);
void balancer_receives(struct balancer *b, struct core_now t, const struct raft_message *m);
/* The link to a peer has failed. With this node's own id: it is not fit to lead. */
void balancer_fails(struct balancer *b, struct core_now t, raft_id id);
/* An administrator wants this node to keep the groups that it leads. */
void balancer_hold(struct balancer *b, struct core_now t);
/* An automatic handover has ended. */
void balancer_handed(struct balancer *b, struct core_now t, uint32_t group, raft_id to,
		     enum handover_outcome outcome);
/* The node that should get a group which this node must give up; 0: none is ready. */
raft_id balancer_successor(struct balancer *b, struct core_now t, uint32_t group);

struct balancer_report {
	uint64_t moves;	  /* made since this node started */
	uint64_t hold_ms; /* for how long this node still keeps its groups; 0: it does not */
	/* A move that is wanted and has not been made yet. */
	uint32_t group;
	raft_id to;	 /* 0: there is none */
	const char *why; /* static text */
};
void balancer_report(struct loop *l, struct balancer_report *ret_report);

#endif
