/* Shows which node each read replica follows and how far behind it is: lines below the status
 * table, and columns of its TSV form. */
#ifndef DROVER_CONSOLE_CLUSTER_STATUS_REPLICAS_H
#define DROVER_CONSOLE_CLUSTER_STATUS_REPLICAS_H

#include "console/cluster/cluster.h"
#include "console/text/output.h"

#define REPLICA_CELLS 5 /* in a TSV line: sync state, source, retries, seq, source's seq */

/* Prints one line for each replica, or for each group of each replica; nothing if there are no
 * replicas. */
void status_replicas_print(const struct cluster_view *view, bool groups, FILE *f, bool color,
			   const char *eol);
/* Adds a node's REPLICA_CELLS, for one data group or for all together. They are empty if the node
 * is not a replica. */
void status_replica_cells(struct output_table *t, const struct cluster_view *view,
			  const struct cluster_node *node, int group);

#define REPLICA_ALL_GROUPS (-1)

#endif
