/* Leader placement on the command line: changes priorities, zones and pins with drover's own
 * statements (agent/sql/command.h), and prints the lines of `drover status` about them.
 *
 * Threads: no state.
 */
#ifndef DROVER_CONSOLE_CLUSTER_PLACEMENT_LEADERS_H
#define DROVER_CONSOLE_CLUSTER_PLACEMENT_LEADERS_H

#include "console/cluster/cluster.h"

/* A negative priority and a NULL zone stay as they are; the zone must be valid. */
int leaders_set_node(struct cli *cli, const char *name, int priority, const char *zone,
		     struct err *e);
/* A negative group means all. name NULL: removes the pins. */
int leaders_pin(struct cli *cli, int64_t group, const char *name, struct err *e);

/* Prints nothing for a cluster with the defaults whose leaders are in place. */
void leaders_print(const struct cluster_view *view, FILE *f, const char *eol);

#endif
