/* The problems that nodes report about themselves (`problems` in RPC_STATUS), and how far each node
 * is behind its leader, for the verdict and the lines below it. Older agents report no problems. */
#ifndef DROVER_CONSOLE_CLUSTER_PROBLEMS_H
#define DROVER_CONSOLE_CLUSTER_PROBLEMS_H

#include "console/cluster/cluster.h"
#include "console/text/text.h"

/* Sets lag_entries and lag_ms of each node's groups, in `said` and `status`, to the lag behind the
 * group's leader, if the leader knows more than the node itself. A node that receives no messages
 * cannot tell how far the others have come. */
void cluster_settle_lag(struct cluster_view *view);

/* "stops": the node cannot do its work; "warns": it works, but the cluster is degraded; "note". */
bool node_has_grade(const struct cluster_node *node, const char *grade);
/* Does it have a problem above a note, other than the backup, agent.ini, a slow link, past repairs
 * or diverged data? */
bool node_is_impaired(const struct cluster_node *node);
bool node_has_problem(const struct cluster_node *node, const char *kind);

/* Appends "; n2: disk full, n3: clock", without notes. Returns how many nodes have problems. */
unsigned problems_put(struct text *t, const struct cluster_view *view);
/* Prints each problem and note with its details, and the remedy on a line of its own. */
void problems_print(const struct cluster_view *view, FILE *f, bool color, const char *eol);

#define TROUBLE_TEXT_MAX 120

/* Names the cause of a node's trouble for its row, from what the nodes measure: "process dead",
 * "slow link (402 ms)", "cut off, 1200 entries behind". Returns ret_text, which is "" if there is
 * none. The view must have been judged. */
const char *trouble_of(const struct cluster_view *view, const struct cluster_node *node,
		       char *ret_text);

#endif
