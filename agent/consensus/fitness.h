/* How fit a node is to lead a group: the decisions of fitness_watch.h.
 *
 * A leader hands over only to a voter of a strictly better rank, so moves come to an end, and
 * nothing moves if all nodes have the same trouble.
 *
 * A disk is judged only against the others, since load and shared storage slow down all of them.
 * It is hung if one operation has waited for FITNESS_HUNG_MS, and slow if in each of the last
 * FITNESS_SECONDS one has waited for FITNESS_SLOW_MS. In both cases a majority of the voters,
 * without this node, must report that their longest recent wait is at most a quarter of that,
 * and no longer than FITNESS_HUNG_MS.
 *
 * The cause may be load that only a leader has. So if a disk recovers as soon as its node has
 * handed over, the node goes on reporting the wait that it had, and the next leader stays. That
 * report is limited in time, and too low to keep a leader whose disk hangs.
 *
 * Threads: pure.
 */
#ifndef DROVER_AGENT_CONSENSUS_FITNESS_H
#define DROVER_AGENT_CONSENSUS_FITNESS_H

#include "agent/consensus/core.h"

#define FITNESS_SAMPLE_MS 100
#define FITNESS_SECONDS 5
#define FITNESS_SLOW_MS 100
#define FITNESS_HUNG_MS 2000
#define FITNESS_REMEMBER_MS 600000

/* From the best to the worst. Nodes send these numbers to each other. */
enum fitness {
	FITNESS_FIT = 0,
	FITNESS_SLOW = 10,
	/* Only for group 0: damage in another group keeps the node from making base copies. */
	FITNESS_NO_COPIES = 15,
	FITNESS_DAMAGED = 20,  /* it has a damaged copy of one of the group's databases */
	FITNESS_UNUSABLE = 30, /* it has a copy that it cannot use at all */
	FITNESS_TIGHT = 40,    /* it accepts only writes that free space */
	FITNESS_STALLED = 50,  /* it cannot apply entries, for lack of space or memory */
	FITNESS_FULL = 60,
	FITNESS_HUNG = 70,
	FITNESS_ABSENT = 80, /* it is stopping, rejoining or unreachable, so it cannot take over */
};

/* "disk is full", to follow "this node's" or "its". */
const char *fitness_reason(enum fitness rank);

/* Another voter of a group. */
struct fitness_voter {
	raft_id id;
	enum fitness rank; /* an older release counts as fit */
	uint32_t wait_ms;  /* as fitness_disk_report; 0: not known */
	uint64_t match;	   /* its last index */
};

struct fitness_view {
	unsigned voters_n; /* of the group, with this node if it is one */
	unsigned others_n;
	struct fitness_voter others[RAFT_PEERS_MAX];
};

/* The voter of the best rank; NULL: all are absent. Among equals, `failed` comes last and
 * `preferred` first; either may be 0. */
const struct fitness_voter *fitness_best(const struct fitness_view *v, raft_id preferred,
					 raft_id failed);

/* The recent waits of this node's disk; initially all zero. Time is counted in samples, so it
 * stands still while the process does. */
struct fitness_disk {
	uint64_t samples;
	uint32_t waits_ms[FITNESS_SECONDS * 1000 / FITNESS_SAMPLE_MS]; /* a ring */
	enum fitness rank;					       /* fit, slow or hung */
	uint64_t hung_until;
	uint32_t remembered_ms;
	uint64_t remembered_at;
};

/* Call it every FITNESS_SAMPLE_MS with the longest wait since the last call. It sets d->rank. */
void fitness_disk_sample(struct fitness_disk *d, uint32_t wait_ms, const struct fitness_view *v);
/* This node hands over a group because its disk is slow. */
void fitness_disk_gave_way(struct fitness_disk *d);
/* The longest recent wait, for the other nodes. It is rounded up, and never 0. */
uint32_t fitness_disk_report(const struct fitness_disk *d);

#endif
