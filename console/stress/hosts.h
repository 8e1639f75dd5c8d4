/* Connects to the nodes that `stress --hosts` names. Each is asked for its identity before any
 * load begins, so that a node that does not answer, or a port that speaks another protocol, is
 * reported by name.
 *
 * Threads: one.
 */
#ifndef DROVER_CONSOLE_STRESS_HOSTS_H
#define DROVER_CONSOLE_STRESS_HOSTS_H

#include "console/cluster/cluster.h"

struct load_hosts {
	uint32_t ids[CLIENT_NODES_MAX]; /* in the order given */
	size_t n;
};

/* `list`: host:port, ids, names or roles, separated by commas; NULL: none. Sets cli->client to a
 * client with `connections` connections to each node of the cluster and of the list.
 * ERR_UNREACHABLE: one does not answer; ERR_INVALID. */
int load_hosts_connect(struct cli *cli, const char *list, uint32_t connections,
		       struct load_hosts *ret_hosts, struct err *e);

#endif
