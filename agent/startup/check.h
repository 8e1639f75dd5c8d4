/* droverd --check: runs the checks of each part of a start, and changes no file.
 *
 * It works beside the running agent, whose ports count as free; other ports are bound for a moment.
 * It does not open the log and the databases, so it does not find damage in them.
 * DROVER_CHECK_ISOLATED skips binding and write access, for a container without the node's network.
 *
 * Threads: the main thread. The process should end afterwards.
 */
#ifndef DROVER_AGENT_STARTUP_CHECK_H
#define DROVER_AGENT_STARTUP_CHECK_H

#include "common/config/conf.h"

int check_start(const struct agent_conf *conf, struct err *e);

#endif
