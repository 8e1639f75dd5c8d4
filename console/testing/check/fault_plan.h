/* The plan of a fault run: which faults affect which nodes at what time, drawn from a seed. Pure:
 * the same seed, duration and size give the same plan on every machine.
 *
 * Every plan follows these rules, so that a run is meaningful:
 *   - every fault ends before the duration is over;
 *   - faults that affect at most a minority of the nodes overlap at random; faults that take away
 *     the majority are intentional, rare and short: never more than a quarter of the total time;
 *   - between faults the cluster has quiet periods.
 *
 * Targets are node ids or "the leader of group G". The run looks up the leader when the fault
 * begins, and the leader then replaces one of the ids.
 */
#ifndef DROVER_CONSOLE_TESTING_CHECK_FAULT_PLAN_H
#define DROVER_CONSOLE_TESTING_CHECK_FAULT_PLAN_H

#include "common/proto/fault.h"
#include "console/cluster/partition.h"

enum plan_kind {
	PLAN_KILL,	/* SIGKILL; started again at the end */
	PLAN_PAUSE,	/* SIGSTOP; SIGCONT at the end */
	PLAN_RESTART,	/* stops and starts one node after the other; over when all are done */
	PLAN_PARTITION, /* both ends are told; healed at the end */
	/* A fault of the nodes' disk or clock, or of their messages; it expires by itself. */
	PLAN_INJECT,
	PLAN_KINDS
};

enum plan_shape {
	PLAN_ISOLATE, /* each of the nodes is alone */
	PLAN_SIDES,   /* the nodes are on one side, together */
	PLAN_UNHEARD, /* the others receive nothing from the nodes */
	PLAN_DEAF,    /* the nodes receive nothing from the others */
	PLAN_BRIDGE,  /* the node is connected to two separate halves */
	PLAN_RING,
	PLAN_SHAPES
};

struct plan_fault {
	enum plan_kind kind;
	enum plan_shape shape; /* PARTITION */
	uint32_t at_ms;
	uint32_t for_ms; /* RESTART: maximum duration; 0: until the end */
	uint32_t nodes;	 /* mask of ids, bit 1 << id */
	bool leader;	 /* `group`'s leader, unless in `nodes`, replaces the lowest id */
	uint32_t group;
	bool by_lease;	     /* PARTITION: it expires by itself, and is not healed */
	bool by_sync;	     /* KILL: the nodes end by a failed sync, not by a signal */
	struct fault inject; /* INJECT: kind, amount, spread and seed */
	bool takes_quorum;   /* intentionally leaves no majority, alone or with other faults */
};

#define PLAN_FAULTS_MAX 4096
#define PLAN_NODES_MAX 9
#define PLAN_DURATION_MIN_MS 5000u
#define PLAN_DURATION_MAX_MS 3600000u
/* There are no faults during this time at the beginning and at the end. */
#define PLAN_QUIET_MS 1000u

struct fault_plan {
	uint64_t seed;
	uint32_t duration_ms, nodes, groups; /* data groups */
	uint32_t n;
	struct plan_fault *faults; /* in order of at_ms */
};

/* The arguments must be within the bounds above. Ids are 1 to `nodes`. ERR_NOMEM. */
int fault_plan_new(struct fault_plan **ret_plan, uint64_t seed, uint32_t duration_ms,
		   uint32_t nodes, uint32_t groups, struct err *e);
void fault_plan_free(struct fault_plan *plan);

/* Replaces the faults by those for a run through a proxy, which serves a session from the leader of
 * its database. Leaders fail one at a time, in every way in turn, and every second fault kills the
 * leader of group 1. Long plans also have times without a majority that outlast a request. */
void fault_plan_for_proxy(struct fault_plan *plan);

/* Turns some pauses into hung disks, and some harmless injections into
 * damage to databases. Damage may stay unnoticed for long, so all of it goes to one fixed minority
 * of the nodes. The faults keep their times. */
void fault_plan_with_disk_faults(struct fault_plan *plan);

/* Adds a read replica with the id `nodes` + 1 to some of the kills and pauses, chosen by the same
 * seed. It does not count for any quorum, and the rest of the plan stays the same. */
void fault_plan_with_replica(struct fault_plan *plan);

/* The maximum number of nodes that the fault disables at the same time. */
uint32_t fault_plan_weight(const struct fault_plan *plan, const struct plan_fault *f);

const char *plan_kind_name(enum plan_kind kind);    /* "kill" … */
const char *plan_shape_name(enum plan_shape shape); /* "isolate" … */
/* "kill n2, n3 for 2.5 s", "partition isolate the leader of group 2, or n1, for 3.0 s, ended by
 * its lease" */
void plan_fault_text(const struct plan_fault *f, char *ret_text, size_t size);
/* Writes a mask of ids as "n1, n3". */
void plan_names(uint32_t nodes, char *ret_text, size_t size);
json_t *plan_fault_json(const struct plan_fault *f);

/* Makes the fault's partition when its nodes are known (a mask of ids). */
void plan_partition(const struct plan_fault *f, uint32_t nodes_n, uint32_t nodes,
		    struct partition *ret_partition);

#endif
