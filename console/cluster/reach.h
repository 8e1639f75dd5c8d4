/* Replaces a network error with a useful message if no node answers because none runs: it says so,
 * and names the command that starts them.
 *
 * Threads: the command's.
 */
#ifndef DROVER_CONSOLE_CLUSTER_REACH_H
#define DROVER_CONSOLE_CLUSTER_REACH_H

#include "console/cluster/cluster.h"

/* Call it before a request that would wait until its timeout. ERR_UNREACHABLE: no node that could
 * answer is running, on this machine or elsewhere. node: the only one that can answer; 0: any
 * can. */
int reach_check(struct cli *cli, uint32_t node, struct err *e);

/* Call it after requests to the nodes. ERR_AUTH: a majority of the voters has refused the user's
 * key, and no node is connected. Otherwise *e is unchanged. */
int reach_check_key(const struct cli *cli, struct err *e);

/* Call it after a failure. If too few nodes run, or they refuse the key, the error's text says so;
 * its code stays. */
void reach_explain(const struct cli *cli, struct err *e);

#endif
