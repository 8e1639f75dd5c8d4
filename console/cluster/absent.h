/* Explains in `status` why a node is missing or not where it is expected, and names the one
 * command that brings it back. The table in drover-membership(7) says the same.
 *
 * Threads: the command's.
 */
#ifndef DROVER_CONSOLE_CLUSTER_ABSENT_H
#define DROVER_CONSOLE_CLUSTER_ABSENT_H

#include "console/cluster/cluster.h"

#include <stdio.h>

void absent_print(const struct cluster_view *view, FILE *f, const char *eol);

#endif
