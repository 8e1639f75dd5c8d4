/* `drover upgrade` for nodes that are containers: they get another image. */
#ifndef DROVER_CONSOLE_ADMIN_DEPLOY_UPGRADE_CONTAINERS_H
#define DROVER_CONSOLE_ADMIN_DEPLOY_UPGRADE_CONTAINERS_H

#include "console/cli/command.h"

/* Returns the exit code. */
int upgrade_containers(struct cli *cli, struct node_set *set, const char *image);

#endif
