/* `init --hosts`: chooses the address, ports and directory of a node on each host, and checks over
 * ssh that it can be installed there. Changes nothing on the hosts.
 *
 * Every host uses the same ports. Further nodes on one address take the following ones.
 *
 * Threads: the command's.
 */
#ifndef DROVER_CONSOLE_CLUSTER_INIT_HOSTS_H
#define DROVER_CONSOLE_CLUSTER_INIT_HOSTS_H

#include "console/cluster/make_cluster.h"

/* Counts the hosts of a comma-separated list. ERR_INVALID: one is not [USER@]HOST[:PORT]. */
int init_hosts_count(const char *list, int64_t *ret_n, struct err *e);
/* Implements `place` of make_options. ERR_REFUSED: a port is in use, or the hosts could not reach
 * each other; also the errors of far_host_look. */
int init_hosts_place(const struct make_options *o, struct cluster_conf *c,
		     struct make_listeners *ret_listeners, struct err *e);

#endif
