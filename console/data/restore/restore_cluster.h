/* Restores all namespaces of a checked directory. A cluster that has never run gets the database
 * files directly (console/data/rebuild/rebuild.h); restore_plan_apply does the rest.
 *
 * Threads: the main thread.
 */
#ifndef DROVER_CONSOLE_DATA_RESTORE_RESTORE_CLUSTER_H
#define DROVER_CONSOLE_DATA_RESTORE_RESTORE_CLUSTER_H

#include "console/data/restore/restore_plan.h"

/* Returns the exit code. */
int restore_cluster(struct restore_plan *p);

#endif
