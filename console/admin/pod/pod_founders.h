/* Decides whether a Pod with an empty volume founds the cluster, or is a founder that has lost its
 * data and comes back (agent/consensus/rejoin.h). Nothing on the volume tells the two apart, and a
 * member that forgot its votes must not vote like a new one.
 *
 * A node founds the cluster only after every other founder has reported, during this call, that it
 * has no data. The report comes from that founder's agent or, before the agent runs, from this
 * function in its Pod. If any founder reports data, the node rejoins instead. So the first start
 * waits until all founders' Pods run, and a node that has lost its data waits for one that has not.
 * A founder that starts after the others have elected a leader also rejoins.
 */
#ifndef DROVER_CONSOLE_ADMIN_POD_POD_FOUNDERS_H
#define DROVER_CONSOLE_ADMIN_POD_POD_FOUNDERS_H

#include "console/admin/pod/pod.h"

/* self: one of p->cli->conf's nodes; its key and certificates are in the directory. Waits as long
 * as it takes, and says on stderr for whom. ERR_CLOSED: interrupted. */
int pod_founders_ask(struct pod *p, const struct conf_node *self, bool *ret_founding,
		     struct err *e);

#endif
