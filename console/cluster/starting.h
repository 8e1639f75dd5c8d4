/* Starts and restarts nodes, for the commands of those names and for all others that need running
 * agents. All nodes of a set are started at once, and the outcome of each is recorded. A wait of
 * more than two seconds is reported on stderr. */
#ifndef DROVER_CONSOLE_CLUSTER_STARTING_H
#define DROVER_CONSOLE_CLUSTER_STARTING_H

#include "console/cluster/control/control.h"
#include "console/cluster/outcomes.h"

/* Checks every agent.ini first; if one is invalid, nothing is started and e says which. Then starts
 * the nodes that do not run, and waits until each answers over RPC. If a process ends at once, its
 * outcome contains the last lines of its log. */
int life_start(struct cli *cli, const struct node_set *set, uint64_t timeout_ms,
	       struct outcomes *ret_outcomes, struct err *e);
/* Stops and starts nodes. On another host this is one step, which completes even if this program
 * ends before it. */
int life_restart(struct cli *cli, const struct node_set *set, const struct control_restart *how,
		 struct outcomes *ret_outcomes, struct err *e);

#endif
