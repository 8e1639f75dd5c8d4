/* Replaces a leader that is less fit than another voter (fitness.h).
 *
 * Every node tells the others its fitness in its announcement (agent/members/announcement.h), which
 * it repeats when that changes. The leader alone decides, and hands over as in handover.h. It needs
 * no disk for that: the target gets the entries from memory, and the other voters elect it.
 *
 * An unfit node may still win an election, since its log may be the only complete one. It then
 * hands over as soon as a fitter voter has caught up. If a handover fails, or leadership comes
 * back, the next one follows after a growing pause and goes to another voter if there is one.
 *
 * This file also implements the functions of loop.h that concern fitness.
 *
 * Threads: the loop's.
 */
#ifndef DROVER_AGENT_CONSENSUS_FITNESS_WATCH_H
#define DROVER_AGENT_CONSENSUS_FITNESS_WATCH_H

#include "agent/consensus/loop.h"

#include <pthread.h>
#include <stdatomic.h>

struct fitness_watch {
	pthread_mutex_t lock; /* guards `disk` */
	struct fitness_disk disk;
	atomic_uint_fast64_t stalled_until_ms;
	uint64_t repeat_ms; /* when to announce the last change again; 0: already done */
	uint64_t followed_ms[CORE_GROUPS_MAX]; /* when it last did not lead the group */
	struct fitness_attempt {
		raft_id to;
		uint64_t next_ms;
		uint32_t pause_ms;
	} attempts[CORE_GROUPS_MAX];
};

void fitness_watch_init(struct fitness_watch *w);
/* Announces changes, and begins the handovers that are due. Call it about ten times a second. */
void fitness_watch_run(struct loop *l, struct core_now t);
/* Whether the balancer may move groups to this node. */
bool fitness_watch_is_fit(struct loop *l);
/* The best voter for a group that this node gives up; 0: none can take over. */
raft_id fitness_watch_successor(struct loop *l, struct core_now t, uint32_t group);

/* --- for any thread; none of these waits for a disk --- */

/* As fitness_disk_sample. Returns whether the disk is fit, slow or hung. */
enum fitness loop_disk_waited(struct loop *l, uint32_t wait_ms);
/* An executor cannot write for now. Repeat it every second while that lasts. */
void loop_stalled(struct loop *l);
/* The rank of the fittest other voter. One that needs a snapshot is absent. */
enum fitness loop_best_other(struct loop *l, uint32_t group);
/* For a request that has met damage, which may have been repaired since: whether this node leads
 * the group, and no voter that could take over is intact or fitter. */
bool loop_is_last_resort(struct loop *l, uint32_t group);
/* Why a voter would not keep the group, as fitness_reason; NULL: no reason is known. */
const char *loop_why_unfit(struct loop *l, uint32_t group, raft_id id);

#endif
