/* A partition of the network that is being planned: its shape, the command that creates it, and its
 * effect on the quorum and on writes. partition.h defines the shapes and which nodes can still
 * lead, as for `drover partition`.
 *
 * Pure. Nodes are indexes of the model; nodes that were removed from the cluster are ignored.
 */
#ifndef DROVER_CONSOLE_WATCH_UI_VIEWS_PARTITION_PLAN_H
#define DROVER_CONSOLE_WATCH_UI_VIEWS_PARTITION_PLAN_H

#include "console/cluster/partition.h"
#include "console/watch/model/model.h"

#define PLAN_SIDES_MAX 6 /* A to F */
#define PLAN_LINES_MAX 12
#define PLAN_TEXT_MAX 400

enum plan_shape {
	PLAN_SIDES,   /* different sides cannot hear each other */
	PLAN_ONE_WAY, /* messages from side A to side B are lost; no others */
	PLAN_RING,
	PLAN_BRIDGE,
};

struct partition_plan {
	enum plan_shape shape;
	uint8_t sides[CONF_NODES_MAX]; /* 0: A */
	size_t bridge;		       /* the node connected to all others */
	unsigned for_s;
};

bool plan_has(const struct model *m, size_t node);

/* Puts these nodes on side A and all others on side B. */
void plan_split(struct partition_plan *p, const struct model *m, uint64_t nodes);
/* Divides the nodes into equal halves, or with one more in B. The leader of group 1 is in A. */
void plan_halve(struct partition_plan *p, const struct model *m);

/* Returns which messages would be lost: bit j of ret_lost[i] stands for those from node i to node
 * j. */
void plan_lost(const struct partition_plan *p, const struct model *m, uint64_t *ret_lost);

/* Returns "partition 1,2/3 --for 30s", or "" if nothing would be cut or the cluster is too
 * small. */
void plan_command(const struct partition_plan *p, const struct model *m, char *ret_line,
		  size_t size);

struct plan_line {
	enum { PLAN_FINE, PLAN_REFUSES, PLAN_NOTE } kind;
	char text[PLAN_TEXT_MAX];
};
/* Describes the effect on the cluster in its current state. Returns the number of lines. */
size_t plan_tell(const struct partition_plan *p, const struct model *m,
		 struct plan_line *ret_lines);

#endif
