/* Shares out the file descriptors that the system allows this process.
 *
 * Each client connection takes one, and so do the log, the databases and the links to other nodes.
 * An agent that runs out of them cannot open the next file of its log. So they are shared out at
 * the start: the agent first reserves what it needs itself, then databases and clients get half of
 * the rest each. Beyond their share, a listener refuses new clients, as with the limits in
 * agent.ini, and opening a namespace closes the least recently used one (store_vfs_crowded).
 *
 * The soft limit is raised to the hard one (ulimit -Hn). If even that is below the minimum, the
 * agent does not start.
 *
 * Threads: call it before any others are started.
 */
#ifndef DROVER_AGENT_STARTUP_DESCRIPTORS_H
#define DROVER_AGENT_STARTUP_DESCRIPTORS_H

#include "common/config/conf.h"

/* Chooses readers and mysql_loops, where they are 0, for the processors and descriptors available.
 * Lowers connections, http_connections and mysql_connections to what is available, and logs it.
 * ERR_LIMIT: too few; the message says what to do. */
int descriptors_share(struct agent_conf *conf, struct err *e);
/* Raises the soft limit to the hard one, and returns the limit in force. */
uint64_t descriptors_raise_limit(void);

#endif
