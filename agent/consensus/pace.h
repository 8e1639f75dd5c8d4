/* Pace: how far the leaders of this node's groups have committed, and when.
 *
 * Every lag in time is computed from it: a node's lag is the age of the oldest committed entry that
 * it has not applied, a follower's that of the oldest it has not acknowledged. A follower learns
 * the commit index with every heartbeat, long before its disk or its store has the entries.
 *
 * Reports from an older term are ignored: they come from a leader that was cut off. Times are kept
 * in marks that get coarser with age, so a lag is never reported too small, and too large only by a
 * fraction.
 *
 * Threads: any.
 */
#ifndef DROVER_AGENT_CONSENSUS_PACE_H
#define DROVER_AGENT_CONSENSUS_PACE_H

#include <stdint.h>

struct pace;

/* NULL: no memory. */
struct pace *pace_new(uint32_t groups_n);
void pace_free(struct pace *p);

/* The group's leader in `term` reports its commit index. */
void pace_observe(struct pace *p, uint32_t group, uint64_t term, uint64_t commit);
/* This node knows the commit index itself: it leads, or has the committed entries. */
void pace_committed(struct pace *p, uint32_t group, uint64_t commit);

/* The newest index known to be committed; 0: none. */
uint64_t pace_commit(struct pace *p, uint32_t group);
/* How long ago the first entry after `index` was committed; 0: none was. */
uint64_t pace_late_ms(struct pace *p, uint32_t group, uint64_t index);
/* Time since a leader was last heard, or since the node's start. */
uint64_t pace_silent_ms(struct pace *p, uint32_t group);

#endif
