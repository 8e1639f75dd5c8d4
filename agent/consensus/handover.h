/* Hands a group's leadership to another node without failing the writes in progress.
 *
 * Raft refuses proposals during a transfer, and a former leader cannot answer for its uncommitted
 * entries. So every deliberate transfer has three steps:
 *
 *   1. Drain. The group's executor lets open transactions and entries finish, and starts no new
 *      ones.
 *   2. Transfer. Raft hands over, while the executor keeps arriving requests in its queue.
 *   3. Release. Once the next leader is known, the executor redirects those requests to it. If the
 *      transfer has failed, it executes them.
 *
 * An automatic handover is called off if the executor does not drain in time. Any other kind goes
 * ahead, which aborts the transactions that are still open. If the node is leaving, they first
 * get a grace period, in which only new transactions wait.
 *
 * Invariant: every drain is followed by a release, within the grace period, the drain's limit and
 * two election timeouts. A group has one handover at a time.
 *
 * Errors come from the core, and the caller ends the process. Threads: the loop's.
 */
#ifndef DROVER_AGENT_CONSENSUS_HANDOVER_H
#define DROVER_AGENT_CONSENSUS_HANDOVER_H

#include "agent/consensus/loop.h"

enum handover_kind {
	HANDOVER_AUTOMATIC, /* by the balancer, which is told the outcome */
	HANDOVER_MANUAL,    /* by an administrator */
	HANDOVER_LEAVING,   /* this node stops, or is no longer a voter */
	HANDOVER_BEHIND,    /* this node has won an election, but another can serve sooner */
	HANDOVER_UNFIT,	    /* another voter is fitter (fitness_watch.h) */
};

struct handover_request {
	enum handover_kind kind;
	raft_id to;	   /* 0: the best voter at the end of the drain */
	uint32_t drain_ms; /* at most LOOP_DRAIN_MAX_MS */
	/* As for loop_transfer; may be NULL. */
	loop_transferred *done;
	void *done_ctx;
};

enum handover_outcome {
	HANDOVER_MOVED,
	HANDOVER_BUSY,	   /* long work is in progress, so the executor did not try to drain */
	HANDOVER_TOO_SLOW, /* it did not drain in time */
	HANDOVER_FAILED,   /* the target did not take over */
};

/* Of one group; initially all zero. */
struct handover {
	enum { HANDOVER_IDLE, HANDOVER_DRAINING, HANDOVER_TRANSFERRING } state;
	struct handover_request request;
	uint64_t term;
	uint64_t serial; /* of the drain; answers to earlier ones are ignored */
	uint64_t deadline_ms;
};

/* Replaces an automatic handover that is still draining; during any other the result is
 * RAFT_REFUSED_TRANSFERRING. If the request is refused here, r->done is not called. */
enum raft_refusal handover_begin(struct loop *l, struct core_now t, uint32_t group,
				 const struct handover_request *r);
/* The executor's answer (loop_drained). */
int handover_drained(struct loop *l, struct core_now t, uint32_t group, uint64_t serial, bool quiet,
		     struct err *e);
/* Call it after each round of the loop. Lowers *deadline_ms to when it must be called again. */
int handover_run(struct loop *l, struct core_now t, uint64_t *deadline_ms, struct err *e);

#endif
