/* Adds the proxies to `drover upgrade`. */
#ifndef DROVER_CONSOLE_ADMIN_DEPLOY_UPGRADE_PROXIES_H
#define DROVER_CONSOLE_ADMIN_DEPLOY_UPGRADE_PROXIES_H

#include "console/cli/command.h"

/* Calls `upgrade_nodes` for the arguments that are not proxies. Then upgrades the named proxies, or
 * all for "all", until one fails. Returns the exit code. */
int upgrade_with_proxies(struct cli *cli,
			 int (*upgrade_nodes)(struct cli *cli, struct node_set *set));

#endif
