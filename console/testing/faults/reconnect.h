/* Ends a fault that no agent can end by itself: its container was cut off from the network
 * (`docker network disconnect`). */
#ifndef DROVER_CONSOLE_TESTING_FAULTS_RECONNECT_H
#define DROVER_CONSOLE_TESTING_FAULTS_RECONNECT_H

#include "console/cluster/cluster.h"

/* Connects the containers of these nodes, or of all if the set is empty, and waits until they
 * answer. Prints what it has done on stderr. Nodes that are no containers are left alone.
 *
 * Containers that are connected with another address come last, and keep that address if the quorum
 * depends on them. */
int reconnect_containers(struct cli *cli, const struct node_set *set, struct err *e);

#endif
