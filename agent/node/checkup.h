/* Checkup: looks for problems of this node once a second, for the list in problems.h: space and
 * speed of its disk, leaders it does not hear, entries it is behind, data it has lost, its clock,
 * its certificate. It ends the process if most voters belong to another cluster
 * (members/identity.h).
 *
 * Problems that other parts detect during their work (a different setting, a wrong key) are
 * reported by them.
 *
 * Threads: checkup: one, that of live_stats.h.
 */
#ifndef DROVER_AGENT_NODE_CHECKUP_H
#define DROVER_AGENT_NODE_CHECKUP_H

#include "agent/node/disk_trend.h"
#include "agent/request/base/neighbours.h"

struct checkup {
	struct service *service;
	uint64_t at_ms;	 /* time of the last checkup */
	uint64_t syncs;	 /* number of syncs until then */
	bool unsynced;	 /* writes were waiting for the disk then */
	unsigned slow;	 /* consecutive rounds with slow syncs */
	unsigned behind; /* consecutive rounds in which the node was far behind */
	unsigned ending; /* consecutive rounds with a certificate about to expire */
	struct disk_trend trend;
};

/* Call it about once a second; initialise `c` as {.service = svc}. */
void checkup(struct checkup *c);

#endif
