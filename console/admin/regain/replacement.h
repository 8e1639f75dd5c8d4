/* Installs the keys of the administrator's directory (admin_dir.h) on the hosts of running or
 * stopped nodes, in three steps. Each begins when all running nodes have completed the one before:
 *
 * 1. The nodes accept the new authority and keys besides the old ones.
 * 2. They use their new keys.
 * 3. They refuse the old keys, and the leader commits the new ones (agent/members/regain.h).
 *
 * So the nodes can reach each other wherever this is interrupted, and it can be repeated.
 *
 * Threads: one.
 */
#ifndef DROVER_CONSOLE_ADMIN_REGAIN_REPLACEMENT_H
#define DROVER_CONSOLE_ADMIN_REGAIN_REPLACEMENT_H

#include "console/admin/regain/survey.h"

struct node_replacement {
	struct cluster_conf *conf;
	size_t n;
	struct found_dir *nodes[CONF_NODES_MAX];
	bool rejoins; /* the other nodes have the new keys already */
};

/* Restarts the outdated agents with this release's program, one at a time. */
int replacement_upgrade(const struct node_replacement *r, struct err *e);
int replacement_run(const struct node_replacement *r, struct err *e);

#endif
