/* What this program can know about a group's quorum. A node that it cannot reach may be working,
 * and only the path from here may be blocked. Pure. */
#ifndef DROVER_CONSOLE_CLUSTER_QUORUM_H
#define DROVER_CONSOLE_CLUSTER_QUORUM_H

#include "console/cluster/cluster.h"

/* From the best to the worst. */
enum quorum_evidence {
	QUORUM_RESPONDS, /* a majority of the voters responds */
	QUORUM_REPORTED, /* fewer do, but one node has a leader */
	QUORUM_UNKNOWN,	 /* the unreachable voters could be a majority with a leader */
	QUORUM_LOST,
};

unsigned quorum_responding(const struct cluster_view *view, unsigned group); /* voters */
/* The leader in the latest term that a responding node knows, unless it is known not to lead. It
 * may be unreachable. */
const struct cluster_node *quorum_reported_leader(const struct cluster_view *view, unsigned group);
enum quorum_evidence quorum_of_group(const struct cluster_view *view, unsigned group);
/* The worst evidence of any group; *ret_group is the first group that has it. */
enum quorum_evidence quorum_of_cluster(const struct cluster_view *view, unsigned *ret_group);

#endif
