/* Runs `droverd --check` for a node, where and with the program that a start would.
 *
 * Threads: any.
 */
#ifndef DROVER_CONSOLE_CLUSTER_CONTROL_PREFLIGHT_H
#define DROVER_CONSOLE_CLUSTER_CONTROL_PREFLIGHT_H

#include "common/config/conf.h"

/* Fails with the agent's message if the node runs but would not start again. */
int preflight_restart(const struct conf_node *node, struct err *e);

#endif
