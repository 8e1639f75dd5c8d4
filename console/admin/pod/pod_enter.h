/* Prepares the directory of a Pod's node on its volume, before the agent starts.
 *
 * A volume with a node's files stays as it is, so that the same node comes back. Files of a node
 * that has left the cluster, or was removed, are deleted. An empty volume gets a founder's key and
 * agent.ini (pod_founders.h) if the Pod is one of the founders' and the founder was not removed;
 * otherwise the cluster gets a new member. If a member had this Pod's address and has lost its
 * volume, the new one replaces it.
 *
 * Each step may be repeated after the Pod was ended in the middle of it.
 */
#ifndef DROVER_CONSOLE_ADMIN_POD_POD_ENTER_H
#define DROVER_CONSOLE_ADMIN_POD_POD_ENTER_H

#include "console/admin/pod/pod.h"

/* p->cli is connected as an admin, with the cluster.ini of KUBERNETES_KEYS. ret_text says what was
 * done. */
int pod_enter(struct pod *p, char *ret_text, size_t size, struct err *e);

#endif
