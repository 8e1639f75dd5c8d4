/* Runs one command on several nodes at once, for `shell`. This program starts itself once for each
 * node, without a terminal, and prints each line of output after the node's name. */
#ifndef DROVER_CONSOLE_CLUSTER_SHELL_MANY_H
#define DROVER_CONSOLE_CLUSTER_SHELL_MANY_H

#include "console/cli/command.h"

/* argv ends with NULL. Prints every exit code that is not 0, and returns the first of them. After
 * ^C it ends the commands on this machine and returns EXIT_INTERRUPTED. */
int shell_many(const struct cli *cli, const struct node_set *set, char *const *argv);

#endif
