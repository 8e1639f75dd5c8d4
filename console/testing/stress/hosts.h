/* Resolves `stress --hosts`: host:port, ids, names or roles, separated by commas. A node that does
 * not answer, or a port that speaks another protocol, is reported by name before any load begins.
 *
 * Threads: one.
 */
#ifndef DROVER_CONSOLE_TESTING_STRESS_HOSTS_H
#define DROVER_CONSOLE_TESTING_STRESS_HOSTS_H

#include "console/cluster/cluster.h"
#include "console/testing/stress/channel.h"

struct load_hosts {
	uint32_t ids[CLIENT_NODES_MAX];		     /* native */
	struct channel_host ports[CLIENT_NODES_MAX]; /* MySQL and HTTP */
	size_t n;				     /* in the order given */
};

/* For the native protocol; `list` may be NULL. Sets cli->client to a client with `connections`
 * connections to each node of the cluster and of the list. ERR_UNREACHABLE: one does not answer;
 * ERR_INVALID. */
int load_hosts_connect(struct cli *cli, const char *list, uint32_t connections,
		       struct load_hosts *ret_hosts, struct err *e);

/* For `protocol` "mysql" or "http": fills in the addresses, which the nodes report, but does not
 * connect to them. `list` NULL: all voters and learners that answer and serve the protocol; the
 * others are named on stderr. Errors as above. */
int load_hosts_find(struct cli *cli, const char *list, const char *protocol,
		    struct load_hosts *ret_hosts, struct err *e);

#endif
