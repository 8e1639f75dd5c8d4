/* The loop: the strand (common/strand.h) that owns the core.
 *
 * Every event for the groups' consensus arrives here as mail. The loop passes it to the core in
 * order, then starts the collected reads, and sleeps until the core's deadline. On a node that lost
 * its data, it first asks the peers for their terms (rejoin.h).
 *
 * Threads: any may call the posting functions; they only enqueue.
 */
#ifndef DROVER_AGENT_CONSENSUS_LOOP_H
#define DROVER_AGENT_CONSENSUS_LOOP_H

#include "agent/base/environment.h"
#include "agent/consensus/core.h"
#include "agent/consensus/fitness.h"
#include "agent/consensus/pace.h"
#include "agent/members/member_list.h"
#include "agent/net/message.h"
#include "agent/net/peers.h"
#include "agent/wal/writer.h"

/* The longest that requests wait for the work in progress to end before a handover. */
#define LOOP_DRAIN_MAX_MS 250
/* Before the drain, a node that leaves waits up to this long for open transactions. */
#define LOOP_GRACE_MAX_MS 3000

struct loop;
struct features;
struct fetcher;
struct preferences;
struct store_snapshot;

/* The worst state among this node's copies of a group's databases. */
enum copy_state { COPIES_INTACT, COPIES_DAMAGED, COPIES_UNUSABLE };

/* The loop's callbacks to higher layers. All are called in its strand and must only enqueue. */
struct loop_ports {
	void *ctx;
	void (*agreed)(void *ctx, uint32_t group, uint64_t index); /* as in core.h */
	/* Order for each group: first the new commit index, then a change of role, term or leader.
	 * silent: the previous leader, if it is not heard any more; else 0. */
	void (*committed)(void *ctx, uint32_t group, uint64_t index);
	void (*role)(void *ctx, uint32_t group, enum raft_role role, uint64_t term, raft_id leader,
		     raft_id silent);
	/* As in core.h; also called with index 0 while there is no core. */
	void (*proposed)(void *ctx, uint32_t group, void *token, uint64_t index, uint64_t term);
	void (*reads)(void *ctx, uint32_t group, struct core_read *list, uint64_t index);
	/* order: send a peer a snapshot. taken: whether the core wants a received snapshot (have:
	 * the log already contains all of it). */
	void (*order)(void *ctx, uint32_t group, raft_id peer, uint64_t min_index, uint64_t term);
	void (*taken)(void *ctx, uint32_t group, bool wanted, bool have);
	/* A state that was pinned for a copy, with the term and configuration at its index.
	 * take_pinned NULL: it failed; `why` has the reason. */
	void (*pinned)(void *ctx, uint32_t group, struct store_snapshot *take_pinned, uint64_t term,
		       const struct raft_config *config, const struct err *why);
	/* The index up to which this node has applied the group's entries; callable on any
	 * thread. */
	uint64_t (*applied)(void *ctx, uint32_t group);
	/* Cheap, and callable on any thread. */
	enum copy_state (*copies)(void *ctx, uint32_t group);
	/* Describes work outside of the executor that a change of leader would interrupt; or NULL.
	 */
	const char *(*long_work)(void *ctx, uint32_t group);
	/* Steps 1 and 3 of handover.h. A drain is answered with loop_drained, unless it is released
	 * first. forced: leadership moves whether or not the group becomes quiet. For grace_ms,
	 * open transactions of any age may continue. */
	void (*drain)(void *ctx, uint32_t group, uint64_t serial, bool forced, uint32_t grace_ms);
	void (*release)(void *ctx, uint32_t group);
	/* Asks for an empty entry if the group is idle (balancer.h). */
	void (*probe)(void *ctx, uint32_t group);
};

/* All except ctx must outlive the loop. */
struct loop_options {
	const struct agent_conf *conf;
	const struct environment *env;
	uint32_t groups_n;
	struct wal *wal;
	struct wal_writer *writer;
	struct peers *peers;
	struct member_list *members;
	struct preferences *preferences;
	struct features *features;
	struct pace *pace;
	const atomic_bool *stopping; /* the node is shutting down in order */
	/* Set after a forced recovery (recover.h), until the member list names only this node. */
	const atomic_bool *recovered;
	struct loop_ports ports;
};

/* applied[g] as for core_new. The core may send and report, with *ret_loop set, before this
 * returns. */
int loop_new(struct loop **ret_loop, const struct loop_options *o, const uint64_t *applied,
	     struct err *e);
int loop_run(struct loop *l, struct err *e); /* starts its own thread and the fetcher's */
/* Ends the threads: nothing is sent, staged or reported after it returns. */
void loop_stop(struct loop *l);

/* Without a thread (step.h): runs one round; returns the monotonic time in us of the next. */
uint64_t loop_step(struct loop *l);
bool loop_waits(struct loop *l); /* is mail waiting? */
struct fetcher *loop_fetcher(struct loop *l);

void loop_receive(struct loop *l, struct message *take_message); /* dropped if too many wait */
void loop_persisted(struct loop *l, const struct wal_synced *rows, size_t n);
/* `more`: further proposals are about to follow (cork.h). */
void loop_propose(struct loop *l, uint32_t group, struct blob *take_data, bool more, void *token);
void loop_read(struct loop *l, uint32_t group, struct core_read *read); /* answered by `reads` */
/* `by`: who requested it, for the log. `done` is called in the loop's strand and says whether the
 * transfer has started. RAFT_REFUSED_NOT_LEADER: this node does not lead the group, or has no core
 * yet. With this node as the target, it keeps its groups as after a transfer (balancer.h). */
typedef void loop_transferred(void *ctx, enum raft_refusal refused, const struct err *e);
void loop_transfer(struct loop *l, uint32_t group, raft_id target, const char *by,
		   loop_transferred *done, void *ctx);
/* Answers the port `drain`. quiet false: long work is in progress, so it has not drained. */
void loop_drained(struct loop *l, uint32_t group, uint64_t serial, bool quiet);
/* A bit for each group that is being handed over, whose executor then keeps requests waiting. */
uint64_t loop_handing_over(struct loop *l);
void loop_unreachable(struct loop *l, uint32_t peer);
/* Reports the result of an append that the fetcher was given: see core_sent(). */
void loop_sent(struct loop *l, uint32_t group, raft_id peer, uint64_t prev_index, uint32_t count,
	       uint64_t size_bytes);
void loop_terms(struct loop *l, uint32_t peer, struct slice terms);

/* Snapshots, see core_snapshot.c. The port `taken` reports the core's answer to a received one, the
 * port `pinned` a state pinned for a copy. */
void loop_compact(struct loop *l, uint32_t group, uint64_t index);
void loop_applied(struct loop *l, uint32_t group, uint64_t index);
void loop_snapshot_sent(struct loop *l, uint32_t group, raft_id peer, uint64_t index);
void loop_snapshot_received(struct loop *l, uint32_t group, uint64_t index, uint64_t term,
			    uint64_t leader_term, const struct raft_config *config);
/* `take_pinned` NULL: it failed, with the reason `why`. */
void loop_pinned(struct loop *l, uint32_t group, struct store_snapshot *take_pinned,
		 const struct err *why);

/* Hands over leadership of every group led here, and takes over none from then on; returns at
 * once. */
void loop_retire(struct loop *l);

/* With a leader lease (agent/raft/lease.h), returns at once the index that loop_read would give; 0:
 * this node has none now. Any thread; it takes no lock. */
uint64_t loop_lease_index(struct loop *l, uint32_t group);
/* For the status: "held", or why not. */
const char *loop_lease_state(struct loop *l, uint32_t group);

/* For any group; all zero while the node is still rejoining. */
void loop_view(struct loop *l, uint32_t group, struct core_view *ret_view);
bool loop_ready(struct loop *l);	      /* false: rejoining */
bool loop_awaits(struct loop *l, raft_id id); /* rejoin_awaits */
bool loop_asking(struct loop *l);	      /* is it asking the others for their terms? */
bool loop_emptied(struct loop *l);	      /* it has lost its data, and has not caught up yet */

#endif
