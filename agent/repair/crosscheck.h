/* Compares this node's digests with the voters' at every barrier, whoever has asked for it: the
 * scheduled comparison, `drover verify` or the backup. A barrier is a log entry at which every node
 * computes its digests. Each node judges only its own copies.
 *
 * A copy is damaged as soon as a majority of all voters has another digest. That alone does not
 * show that the majority is right, since its copies may all descend from one bad node. It is proven
 * only if this copy, and those of a majority, have each agreed with all voters since they were last
 * copied, and under the same libraries.
 *
 * A voter that does not answer is asked again for CROSSCHECK_PATIENCE_MS, or for as long as it is
 * computing. A later barrier replaces an earlier one.
 *
 * Threads: the repair's, unless noted. It must exist until the process ends.
 */
#ifndef DROVER_AGENT_REPAIR_CROSSCHECK_H
#define DROVER_AGENT_REPAIR_CROSSCHECK_H

#include "agent/repair/digest_vote.h"
#include "agent/repair/member_call.h"

#define CROSSCHECK_PATIENCE_MS 60000

/* Of one group; initially all zero. */
struct crosscheck {
	atomic_uint_fast64_t newest; /* the newest barrier whose digests this node has */
	uint64_t index;		     /* the one that is, or was last, compared */
	bool running, has_news;
	unsigned n; /* other voters; this node comes after them in `votes` */
	uint32_t ids[RAFT_PEERS_MAX];
	struct digest_vote votes[RAFT_PEERS_MAX + 1];
	struct member_call calls[RAFT_PEERS_MAX], barrier;
	uint64_t asked[RAFT_PEERS_MAX]; /* the index that each call is about */
	uint64_t again_ms[RAFT_PEERS_MAX], until_ms[RAFT_PEERS_MAX];
	uint64_t barrier_ms;		   /* when to request a barrier; 0: none is wanted */
	uint64_t pause_ms;		   /* backoff between requests for a barrier */
	unsigned unreachable;		   /* a bit for each voter that could not be reached */
	struct service_comparison outcome; /* so far */
};

/* Lowers *deadline_ms to when it needs a step without being woken. */
void crosscheck_step(struct crosscheck *c, const struct repair_context *context, uint32_t group,
		     uint64_t *deadline_ms);
/* Asks for a barrier soon, unless another comes first. Repeated requests wait ever longer. */
void crosscheck_request(struct crosscheck *c, const struct service *svc);

#endif
