/* Opens the log of a node on another host as a local file. The file has no name and disappears when
 * it is closed. It contains the wanted part and, if the log is followed, everything that is written
 * later.
 *
 * Each followed log has a thread with its own connection. If the connection breaks, the thread
 * makes a new one and continues at the same byte. The part that has been read (up to the file
 * position, which reader and thread share) is released from the disk. If the reader is 64 MiB
 * behind, the thread waits for it.
 */
#ifndef DROVER_CONSOLE_CLUSTER_CONTROL_SSH_LOG_H
#define DROVER_CONSOLE_CLUSTER_CONTROL_SSH_LOG_H

#include "console/cluster/control/control.h"

/* Implements control_ops.open_log. */
int ssh_open_log(const struct conf_node *node, const struct control_log *wanted, int *ret_fd,
		 struct err *e);

#endif
