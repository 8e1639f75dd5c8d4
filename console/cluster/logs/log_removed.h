/* The events of removed nodes, kept as removed-nodes/ID-NAME.log beside cluster.ini, because
 * cluster.ini no longer says where their logs are.
 *
 * Threads: one.
 */
#ifndef DROVER_CONSOLE_CLUSTER_LOGS_LOG_REMOVED_H
#define DROVER_CONSOLE_CLUSTER_LOGS_LOG_REMOVED_H

#include "console/cluster/logs/log_stream.h"

#define LOG_REMOVED_DIR "removed-nodes"

/* Copies the events from the node's log, if it has one. */
int log_removed_save(const struct cluster_conf *conf, const struct conf_node *node, struct err *e);
/* Adds all saved logs. Their records point into *ret_nodes, which the caller frees after m, also
 * on failure. */
int log_removed_add(struct log_stream *m, const struct cluster_conf *conf,
		    struct conf_node **ret_nodes, struct err *e);

#endif
