/* Finds the namespaces that a point-in-time restore of a directory would leave out: those that were
 * created after the backup and existed at the requested point.
 *
 * Namespace ids only grow, so these have higher ids than any in the backup. They show in the
 * changes of their own group, in those of group 0, and in the cluster's current list.
 *
 * Threads: one.
 */
#ifndef DROVER_CONSOLE_DATA_BACKUP_NEWER_H
#define DROVER_CONSOLE_DATA_BACKUP_NEWER_H

#include "console/data/backup/forward.h"

/* o->stamp is that of the backup's oldest file, and last_id its highest namespace id. Appends the
 * names, separated by commas. *ret_sure is false for a feed without group 0. */
int newer_find(const struct forward_options *o, uint64_t last_id, struct buf *names, bool *ret_sure,
	       struct err *e);

#endif
