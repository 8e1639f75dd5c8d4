/* Replaces the data of a node that cannot use it any more (agent/base/unusable.h).
 *
 *   1. The reason is written to DATA/unusable, and the agent executes itself anew, with the same
 * pid.
 *   2. At a start with that file, it asks the other members for up to DATA_REPAIR_WAIT_MS whether
 *      the cluster can do without its data (other_nodes_check_repair). If not, it exits.
 *   3. It moves log, group-* and snapshots to the quarantine, and removes the file last. The log
 * goes first, so a start that finds the file and no log completes the move without asking.
 *   4. It starts as an emptied node (agent/consensus/rejoin.h).
 *
 * File contents and queued offline writes stay where they are. With auto_repair = no, or with too
 * few voters, nothing is written or moved, and the log says what the operator can do.
 *
 * Threads: the main thread, and one of its own from data_repair_watch on.
 */
#ifndef DROVER_AGENT_STARTUP_DATA_REPAIR_H
#define DROVER_AGENT_STARTUP_DATA_REPAIR_H

#include "common/config/conf.h"

#define DATA_REPAIR_WAIT_MS 30000

struct node;

/* Whether step 1 has been done. */
bool data_repair_is_pending(const struct agent_conf *conf);
/* Steps 2 and 3, with the data directory locked and the cluster's settings in conf. From then on
 * agent_fatal does step 1 for damage. argv is the process's own. ERR_CORRUPT: the damage remains,
 * and the log has the reason and the remedy. ERR_CLOSED: a signal to stop has arrived. */
int data_repair_begin(const struct agent_conf *conf, char **argv, struct err *e);
/* For an error of node_start with REASON_DAMAGED. It asks first, as in step 2, so that a node that
 * is refused has changed nothing. Returns only if there is no repair, and as data_repair_begin. */
int data_repair_after_failed_start(const struct err *why, struct err *e);
/* Serves unusable_request, and calls quarantine_check. */
int data_repair_watch(struct node *node, struct err *e);

#endif
