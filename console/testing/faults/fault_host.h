/* Makes the kernels of the nodes' hosts disturb the network (`--how os`): runs the scripts of
 * fault_os.h on all hosts at once, here or over ssh.
 *
 * Nothing is changed on any host unless all of them say that they support it.
 *
 * Threads: as control_each; blocks for as long as the hosts take, up to half a minute.
 */
#ifndef DROVER_CONSOLE_TESTING_FAULTS_FAULT_HOST_H
#define DROVER_CONSOLE_TESTING_FAULTS_FAULT_HOST_H

#include "common/proto/fault.h"
#include "console/cluster/lifecycle.h"

/* Sets the faults of requests[i] on the host of node i. Nodes without a fault are left alone; with
 * `replace` their faults are cleared. ret_outcomes gets a row for each node with a fault, with
 * `replace` for every node; the caller fills in the texts. ERR_UNSUPPORTED, ERR_REFUSED: a host
 * cannot do it, and nothing was changed. */
int fault_host_set(const struct cluster_conf *conf, const struct fault_request *requests,
		   bool replace, struct outcomes *ret_outcomes, struct err *e);

/* Lists the faults that the kernels make now, as rows of the status's `faults` with node_id and
 * node. Sets a bit in ret_silent for each node whose host could not be asked. NULL: no memory. */
json_t *fault_host_list(const struct cluster_conf *conf, uint64_t *ret_silent);

/* Ends the faults of these nodes and of the links to them; an empty set means all nodes. Completes
 * the rows of o, one for each node. */
void fault_host_heal(const struct cluster_conf *conf, const struct node_set *set,
		     uint64_t leave_out, struct outcomes *o);

#endif
