/* Generates the shell scripts with which the kernel of a node's host disturbs the node's links
 * (`--how os`). Pure: fault_host.h runs the scripts.
 *
 * Everything is in one nftables table for each node, inet drover_CLUSTER_nodeN. For each peer it
 * has a chain to_ID and a chain from_ID, which match only TCP between the hosts' addresses from or
 * to the agents' peer ports. Packets to be delayed, or lost with some probability, get a priority
 * there (meta priority) that selects a band of a prio qdisc on the interface to the peer; netem is
 * below that band. The probe refuses an interface whose qdisc is not the kernel's default, and
 * leaves it alone.
 *
 * The rules are a lease. Before they are set, a process in its own session, the keeper, is started;
 * it removes them when the lease ends. Its argument is the table's name. The current state is in
 * /run/TABLE, which does not survive a reboot: lines "keeper PID", "ends SECONDS" (of
 * /proc/uptime), "dev NAME" and "fault PEER WAYS KIND TEXT".
 *
 * The scripts run in any POSIX shell. On failure they exit with 1 and print a line that says why.
 */
#ifndef DROVER_CONSOLE_TESTING_FAULTS_FAULT_OS_H
#define DROVER_CONSOLE_TESTING_FAULTS_FAULT_OS_H

#include "common/proto/fault.h"
#include "console/cluster/cluster.h"

#include <netinet/in.h>

#define FAULT_OS_SCRIPT_MAX 60000
#define FAULT_OS_BANDS_MAX 8 /* peers with different delays, losses … on one node */

struct fault_os {
	const struct cluster_conf *conf;
	uint32_t node;			     /* position of the node that runs on this host */
	const struct fault_request *request; /* the faults of that node */
	char (*addresses)[INET6_ADDRSTRLEN]; /* numeric addresses of the nodes, by position */
};

/* ERR_INVALID: a kernel cannot do this fault, such as faults of nodes, of certain messages only,
 * that follow a role, or replay. The text says what can be done instead. */
int fault_os_check(const struct fault *f, struct err *e);

/* Checks whether the host supports the faults. Changes nothing: it tries them in a temporary
 * network namespace. */
void fault_os_probe(struct buf *b, const struct fault_os *f);
/* Replaces the faults that are set there. ERR_LIMIT. */
int fault_os_set(struct buf *b, const struct fault_os *f, struct err *e);
/* Prints "LEFT_S PEER WAYS KIND TEXT" for each fault. */
void fault_os_list(struct buf *b, const struct cluster_conf *conf, uint32_t node);
/* Ends the faults of the links to these peers; peers_n 0: all. Prints how many ended, if any. */
void fault_os_clear(struct buf *b, const struct cluster_conf *conf, uint32_t node,
		    const uint32_t *peers, uint32_t peers_n);

#endif
