/* Decides whether a Pod with an empty volume founds the cluster, or is a founder that has lost its
 * data and comes back (agent/consensus/rejoin.h). Nothing on the volume tells the two apart, and a
 * member that forgot its votes must not vote like a new one.
 *
 * A node founds only after every other founder has said since this began that it has no data. Its
 * agent says so, or, before there is one, this function in the other Pods: it answers them while it
 * asks. One answer of somebody who has data is enough for coming back. So the first start waits
 * until all founders' Pods run, and a node that has lost its data waits for one that has not. A
 * founder that is so late that the others have elected a leader is like one that has lost its data.
 */
#ifndef DROVER_CONSOLE_ADMIN_POD_POD_FOUNDERS_H
#define DROVER_CONSOLE_ADMIN_POD_POD_FOUNDERS_H

#include "console/admin/pod/pod.h"

/* self: one of p->cli->conf's nodes; its key and certificates are in the directory. Waits as long
 * as it takes, and says on stderr for whom. ERR_CLOSED: interrupted. */
int pod_founders_ask(struct pod *p, const struct conf_node *self, bool *ret_founding,
		     struct err *e);

#endif
