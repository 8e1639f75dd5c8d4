/* Runs before a Pod's agent is stopped. If the StatefulSet is being scaled down so that it no
 * longer includes this Pod, the node leaves the cluster. It stays a member after a deletion or an
 * upgrade, since the Pod comes back. It also stays if the StatefulSet is scaled to zero, which only
 * stops the whole cluster.
 */
#ifndef DROVER_CONSOLE_ADMIN_POD_POD_LEAVE_H
#define DROVER_CONSOLE_ADMIN_POD_POD_LEAVE_H

#include "console/admin/pod/pod.h"

/* p->cli has no cluster yet. The node asks with its own key: a node may remove itself, and nothing
 * more. It first moves its chunks of files to the others, and stays a member if that is not
 * finished within the grace period. Tries for as long as other changes are under way. */
int pod_leave(struct pod *p, char *ret_text, size_t size, struct err *e);

#endif
