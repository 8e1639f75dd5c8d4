/* Names the cause of a node's trouble in a few words, for its row in `status` and in the console:
 * "process dead", "host unreachable", "slow link (402 ms)", "cut off, 1200 entries behind".
 *
 * Causes come from what the nodes measure, so injected and real faults look the same.
 *
 * Threads: pure.
 */
#ifndef DROVER_CONSOLE_CLUSTER_TROUBLE_H
#define DROVER_CONSOLE_CLUSTER_TROUBLE_H

#include "console/cluster/cluster.h"

#define TROUBLE_TEXT_MAX 120

/* Returns ret_text, which is "" if the node has no trouble. The view must have been judged. */
const char *trouble_of(const struct cluster_view *view, const struct cluster_node *node,
		       char *ret_text);

#endif
