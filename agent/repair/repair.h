/* Keeps this node's copies of the databases intact, with the help of the other nodes.
 *
 * Stores find damage when they read (agent/store/namespace/damage.h), and a damaged copy is
 * isolated from that moment: requests go elsewhere (executor_may_serve), and leadership too. What
 * takes time is done here:
 *
 *   crosscheck.h     compares digests, which finds what checksums cannot
 *   mender.h         decides on a repair; transfer.h fetches the copy from another node's donor.h
 *   damage_report.h  says what is wrong, and what happens next
 *   database_scrub.h reads the files before they are needed, on the scrubber's thread
 *   conversion.h     gives checksums to the files of earlier releases
 *
 * Bounds: REPAIR_CALLS_MAX calls wait; further ones get ERR_BUSY.
 *
 * Threads: one of its own, or the simulator's steps. The other functions: any; none waits. It
 * exists until the process ends.
 */
#ifndef DROVER_AGENT_REPAIR_REPAIR_H
#define DROVER_AGENT_REPAIR_REPAIR_H

#include "agent/request/base/service.h"

#define REPAIR_CALLS_MAX 64

struct repair;

/* Sets svc->repair. */
int repair_new(struct repair **ret_repair, struct service *svc, struct err *e);
int repair_run(struct repair *r, struct err *e);
void repair_stop(struct repair *r);

/* The state of a copy has changed. r may be NULL. */
void repair_wake(struct repair *r);
/* Call when this node has computed its digests at the log entry `index`, for crosscheck.h. */
void repair_digested(struct repair *r, uint32_t group, uint64_t index);
void repair_put_metrics(struct repair *r, struct buf *b);

/* Without a thread (agent/node/step.h), and so without the conversion, which needs workers. Returns
 * the monotonic time in us of the next step. */
uint64_t repair_step(struct repair *r);
bool repair_waits(struct repair *r);

#endif
