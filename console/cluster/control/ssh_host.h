/* Runs scripts on other hosts. Each host gets one connection, which is made at the first use and
 * kept until the program ends. Scripts are sent to the input of the remote shell, so neither they
 * nor the data in them appear in a process list. The exit status is sent as text after the output,
 * so a command that was killed cannot be taken for a successful one.
 *
 * After a host could not be reached, calls for it fail at once with the same error for half a
 * minute, so that programs that look at a cluster repeatedly are not delayed by a dead host.
 *
 * Threads: any; scripts for one host run one after the other. Errors: those of ssh_link.h.
 */
#ifndef DROVER_CONSOLE_CLUSTER_CONTROL_SSH_HOST_H
#define DROVER_CONSOLE_CLUSTER_CONTROL_SSH_HOST_H

#include "common/buf.h"
#include "console/cluster/control/ssh_link.h"

/* Runs the script in a new shell without input. Its output is put into ret_said, whose maximum size
 * applies, or is written to out_fd if that is >= 0. ret_code: the exit status, or 128 + signal. */
int ssh_host_run(const struct conf_node *node, struct slice script, uint64_t timeout_ms,
		 struct buf *ret_said, int out_fd, int *ret_code, struct err *e);
int ssh_host_put(const struct conf_node *node, int fd, const char *path, struct err *e);

#endif
