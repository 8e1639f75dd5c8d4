/* Where leaders should be: the decisions of the balancer (balancer.h).
 *
 * Each node decides only about the groups that it leads, one move at a time, and only in favour of
 * a node that is ready. In this order:
 *
 *   1. A pinned group goes to its node, and stays there.
 *   2. Any other group goes to a node with a higher priority, and never to a lower one.
 *   3. Among nodes of one priority, a data group goes to a node that leads at least two fewer; or
 *      one fewer, if that node's zone leads at least two fewer.
 *   4. Group 0 goes to a node that leads fewer data groups, so that the totals are even too. With a
 *      single data group there is no load to spread, and it stays.
 *
 * Each move improves the first of these measures that it changes, so moves come to an end.
 *
 * A `struct steadiness` keeps an unreliable node from becoming ready. A node must work for the
 * settle time without interruption. From its second failure on, each doubles that time, up to 64
 * times. Failures are forgotten after 128 settle times without one.
 *
 * Threads: pure.
 */
#ifndef DROVER_AGENT_CONSENSUS_LEADER_CHOICE_H
#define DROVER_AGENT_CONSENSUS_LEADER_CHOICE_H

#include "agent/consensus/core.h"

struct choice_node {
	raft_id id;
	unsigned priority;
	uint32_t zone; /* 0: none, which is like a zone of its own */
	bool ready;    /* it may be given leadership */
};

struct choice_group {
	raft_id leader;
	raft_id pin;  /* 0: none */
	bool resting; /* it is not to be moved now */
};

struct choice_view {
	raft_id self;
	bool pins_only; /* rules 2 to 4 do not apply */
	unsigned nodes_n, groups_n;
	struct choice_node nodes[RAFT_PEERS_MAX];
	struct choice_group groups[CORE_GROUPS_MAX];
};

enum choice_reason { CHOICE_NONE, CHOICE_PIN, CHOICE_PRIORITY, CHOICE_SPREAD };

struct choice_move {
	enum choice_reason reason;
	uint32_t group;
	raft_id to;
};

/* The next move of a group that v->self leads. There is none while any group has no leader. */
struct choice_move choice_next(const struct choice_view *v);
/* The best other node for a group that v->self must give up; 0: none is ready. */
raft_id choice_successor(const struct choice_view *v, uint32_t group);

/* Initially all zero. */
struct steadiness {
	bool works;
	uint64_t since_ms; /* since when it works */
	unsigned failures;
	uint64_t failed_ms;
};
void steadiness_works(struct steadiness *s, uint64_t now_ms);
/* Counts as a failure only if the node was steady, since nothing was moved to it otherwise. */
void steadiness_fails(struct steadiness *s, uint64_t now_ms, uint32_t settle_ms);
bool steadiness_holds(const struct steadiness *s, uint64_t now_ms, uint32_t settle_ms);

#endif
