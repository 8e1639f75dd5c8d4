/* Lets only one administrator at a time change files on the nodes' hosts. The lock is a file in
 * the directory of each node that is reached over ssh. Locks are taken in the order of cluster.ini,
 * so that one of two administrators who start at the same time gets them all. A host that cannot
 * be reached is left out, since nobody can change anything there.
 *
 * A lock belongs to the connection of the program that holds it, and ends with that program. If
 * the host does not notice that the connection is dead, the next administrator from the same
 * machine takes the lock over when the program no longer runs; others wait until ten minutes after
 * it was taken or renewed.
 *
 * Threads: one at a time.
 */
#ifndef DROVER_CONSOLE_CLUSTER_ADMIN_LOCK_H
#define DROVER_CONSOLE_CLUSTER_ADMIN_LOCK_H

#include "console/cli/command.h"

/* Also creates the missing directories of the nodes in `made`. ERR_REFUSED: somebody else holds the
 * lock; the text says who, where, and since when. */
int admin_lock_take(const struct cluster_conf *conf, const struct node_set *made, struct err *e);
/* Call it for each node before working on it. Does nothing if no lock is held. ERR_REFUSED: as
 * above. */
int admin_lock_renew(struct err *e);
void admin_lock_release(void);

#endif
