/* Changes the groups' Raft configurations to match the member list, one server at a time.
 *
 * The member list says which role each node should have (member_list.h). In each group that it
 * leads, a node compares the group's configuration with the list a few times a second, and asks
 * Raft for the next change:
 *
 *   1. remove servers that are no members any more, or are replicas; learners first;
 *   2. add missing members as learners;
 *   3. promote a learner that should be a voter once it is close: it lacks at most CLOSE_ENTRIES
 *      entries and about CLOSE_BYTES bytes;
 *   4. demote a voter that should be a learner or be removed. If that is the leader itself, it
 *      first hands over to a connected voter, and the new leader does it.
 *
 * Nothing is changed while the previous change is not committed, while the members are only known
 * from agent.ini, or while this node may have missed group 0's newest changes. But a node that was
 * removed always hands over the groups it leads. Voters are removed only after new ones have their
 * vote (3 before 4), so that replacing a node keeps the quorum.
 *
 * A node that was recovered alone (recover.h) waits until the member list says that
 * it is alone.
 *
 * Threads: reconcile_next is pure; the rest: the loop.
 */
#ifndef DROVER_AGENT_CONSENSUS_RECONCILE_H
#define DROVER_AGENT_CONSENSUS_RECONCILE_H

#include "agent/consensus/core.h"
#include "agent/members/member_list.h"

#define RECONCILE_CLOSE_ENTRIES 1000
#define RECONCILE_CLOSE_BYTES (8u << 20)

enum reconcile_kind {
	RECONCILE_NOTHING, /* everything matches, or no change is possible now */
	RECONCILE_CHANGE,
	RECONCILE_HAND_OVER,
};

struct reconcile_step {
	enum reconcile_kind kind;
	enum raft_change change;
	raft_id id;		/* the server to change; HAND_OVER: the next leader */
	uint64_t close_entries; /* PROMOTE */
};

/* Sets the match of disconnected members to 0, whatever they last acknowledged, so that they get
 * neither a vote nor leadership. */
void reconcile_leave_absent(struct core_view *v, raft_id self, bool (*up)(void *ctx, uint32_t id),
			    void *ctx);
/* The next step in a group that `self` leads. v: from core_view on a ready leader; a match of 0
 * means that the member is disconnected. */
void reconcile_next(const struct core_view *v, raft_id self, const struct member_row *rows,
		    size_t rows_n, struct reconcile_step *ret_step);

/* Does the group's configuration match the list, and is it committed? If not, *ret_id is a node
 * that differs, or 0 if only the commit is missing. The node `except` is ignored (0: none is). */
bool reconcile_settled(const struct core_view *v, const struct member_row *rows, size_t rows_n,
		       raft_id except, raft_id *ret_id);

struct loop;
struct loop_options;
struct reconcile;

int reconcile_new(struct reconcile **ret_reconcile, const struct loop_options *o, struct loop *loop,
		  struct err *e);
/* Takes the next step in each group led here, and updates the peers when the members changed. Call
 * it a few times a second. After an error, which comes from the core, the caller ends the
 * process. */
int reconcile_run(struct reconcile *r, struct core *core, struct core_now t, struct err *e);
/* While there is no core: only updates the peers. */
int reconcile_peers(struct reconcile *r, uint64_t now_ms, struct err *e);

/* Any thread: is node `id` still in some group's configuration, as far as this node knows? */
bool loop_in_use(struct loop *l, raft_id id);

#endif
