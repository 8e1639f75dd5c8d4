/* The life of a proxy's process: start, signals, replacement (handover.h) and drain.
 *
 * Threads: the main one, which waits for signals while another runs the event loop.
 */
#ifndef DROVER_CONSOLE_PROXY_PROCESS_H
#define DROVER_CONSOLE_PROXY_PROCESS_H

#include "common/config/conf.h"

/* The pointers must stay valid until the process ends, also after a failure. */
struct process_options {
	const struct cluster_conf *conf;
	const struct conf_proxy *settings;
	const char *members_path;
	const char *pid_path; /* names the process that accepts clients; may be NULL */
};

/* Returns only if the proxy cannot start. Otherwise the process exits: with 0 after a drain, and
 * with 1 if a second signal cuts that short. */
int process_run(const struct process_options *o, struct err *e);

#endif
