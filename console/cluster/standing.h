/* Finds nodes about which cluster.ini and the cluster disagree: nodes that have a new address, and
 * nodes that are no longer members.
 *
 * An agent that has its data tells the cluster its new address itself. An agent without data
 * cannot: it does not know who leads, and the nodes that could tell it cannot reach it.
 *
 * Threads: the command's.
 */
#ifndef DROVER_CONSOLE_CLUSTER_STANDING_H
#define DROVER_CONSOLE_CLUSTER_STANDING_H

#include "console/cluster/outcomes.h"

/* Returns the address at which the other nodes look for the node, if it differs from the one in
 * cluster.ini; otherwise NULL. The text belongs to the view. */
const char *standing_elsewhere(const struct cluster_view *view, const struct cluster_node *node);

/* Call it before nodes are deployed. *ret_founded: some node that answers knows that the cluster
 * has had a leader. ERR_REFUSED: a node has moved, but its old agent still runs at the old place;
 * two agents with one identity would vote twice. */
int standing_check(struct cli *cli, const struct node_set *set, bool *ret_founded, struct err *e);

/* Call it after nodes were started. Tells the cluster the new addresses of nodes that have moved.
 * Nodes that are no longer members are reported as removed, not as failed. A node fails
 * if the leader does not record its address; without a leader, a remedy is printed on stderr. */
void standing_settle(struct cli *cli, struct outcomes *started);

#endif
