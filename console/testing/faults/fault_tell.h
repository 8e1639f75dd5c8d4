/* Tells agents which faults to inject and which to end (RPC_FAULT), all at once.
 *
 * Both ends of a cut are told to drop what they send and what they receive, so that the cut still
 * holds if one of them cannot be reached, or has been restarted and has forgotten it. The texts of
 * the outcomes are made for the output of commands.
 *
 * Threads: as client_rpc, one at a time with the same cli; blocks for up to timeout_ms.
 */
#ifndef DROVER_CONSOLE_TESTING_FAULTS_FAULT_TELL_H
#define DROVER_CONSOLE_TESTING_FAULTS_FAULT_TELL_H

#include "console/cluster/lifecycle.h"
#include "console/testing/faults/fault_spec.h"

/* Replaces all existing cuts. Every node is told its part and has a row in ret_outcomes, except
 * those at the positions in `leave_out`, whose rows stay empty. Fails only if no node can be asked
 * at all. */
int fault_tell_partition(struct cli *cli, const struct partition *p, uint64_t leave_out,
			 uint64_t for_ms, uint32_t timeout_ms, struct outcomes *ret_outcomes,
			 struct err *e);

/* Adds faults to the existing ones. Only the nodes that are affected are told and have a row. */
int fault_tell_add(struct cli *cli, const struct fault_spec *s, uint32_t timeout_ms,
		   struct outcomes *ret_outcomes, struct err *e);

/* Parses the value of --how; false: it is invalid. */
bool fault_tell_how(const char *word, bool *ret_by_os);

/* The same with the kernels of the hosts; the agents are not told (fault_host.h). Replaces the
 * faults that a host had before. Errors: those of fault_host_set. */
int fault_tell_partition_os(const struct cluster_conf *conf, const struct partition *p,
			    uint64_t for_ms, struct outcomes *ret_outcomes, struct err *e);
int fault_tell_add_os(const struct fault_spec *s, struct outcomes *ret_outcomes, struct err *e);

/* Ends all faults of these nodes and of the links to them, including those of the kernels. An empty
 * set means all nodes. */
int fault_tell_heal(struct cli *cli, const struct node_set *set, uint64_t leave_out,
		    uint32_t timeout_ms, struct outcomes *ret_outcomes, struct err *e);

/* Whether there is a cut of which neither end could be told. */
bool fault_tell_unheld(const struct partition *p, const struct outcomes *outcomes);

#endif
