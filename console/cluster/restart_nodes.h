/* Restarts nodes, for `restart` and `upgrade`: all at once, or one at a time with a healthy
 * cluster in between. Prints the outcome and returns the exit code. The command must have the
 * flags --rolling and --timeout. */
#ifndef DROVER_CONSOLE_CLUSTER_RESTART_NODES_H
#define DROVER_CONSOLE_CLUSTER_RESTART_NODES_H

#include "console/cluster/lifecycle.h"

/* Follows the flag --rolling, which restarts the leader last. Holds the lock of admin_lock.h, so
 * that nobody else deploys, upgrades or restarts meanwhile. new_program: all nodes get this
 * machine's droverd before the first is stopped, and nodes that run it already are left alone.
 * verb: "restart", for questions. */
int restart_nodes(struct cli *cli, struct node_set *set, const char *verb, bool new_program);

/* Asks for confirmation if the restart would lose the quorum. restart_nodes() asks too, so call
 * this only to ask before making other changes. false: *ret_code is the command's exit code. */
bool restart_consent(struct cli *cli, const struct node_set *set, const char *verb, int *ret_code);

#endif
