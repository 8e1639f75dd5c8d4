/* Reads the older parts of a node's log, which logrotate has renamed to droverd.log.1 or
 * droverd.log-20260131 in the node's directory, as long as they are not compressed. This is for
 * nodes on this machine; control/ssh_log.c does it for nodes that are reached over ssh.
 */
#ifndef DROVER_CONSOLE_CLUSTER_LOGS_LOG_OLDER_H
#define DROVER_CONSOLE_CLUSTER_LOGS_LOG_OLDER_H

#include "console/cluster/logs/log_stream.h"

/* Adds all of them, each starting last_lines lines before its end (log_stream_add). */
int log_older_add(struct log_stream *m, const struct conf_node *node, uint64_t last_lines,
		  struct err *e);
/* For use when the log was renamed while it was followed: adds the rest of the newest older part,
 * starting at `from`. */
void log_older_rest(struct log_stream *m, const struct conf_node *node, off_t from);
/* Removes all of them, for commands that also remove the log itself. */
void log_older_remove(const struct conf_node *node);

#endif
