/* What a Pod's node does before its agent is ended: if the StatefulSet is to have fewer Pods than
 * this one's ordinal, the node leaves the cluster. After a deletion or an upgrade the Pod comes
 * back, and nothing is done. Nor with no Pods at all: the whole cluster is stopped then, and keeps
 * its members.
 */
#ifndef DROVER_CONSOLE_ADMIN_POD_POD_LEAVE_H
#define DROVER_CONSOLE_ADMIN_POD_POD_LEAVE_H

#include "console/admin/pod/pod.h"

/* p->cli has no cluster yet. The node asks with its own key: a node may remove itself, and nothing
 * more. It first moves its chunks of files to the others, and stays a member if that is not
 * finished within the grace period. Tries for as long as other changes are under way. */
int pod_leave(struct pod *p, char *ret_text, size_t size, struct err *e);

#endif
