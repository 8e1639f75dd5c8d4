/* `droverd seed`: the steps of common/proto/seed.h. They never change a node that has run.
 *
 * Threads: the main thread of a process that does nothing else.
 */
#ifndef DROVER_AGENT_STARTUP_SEEDING_H
#define DROVER_AGENT_STARTUP_SEEDING_H

#include "common/config/conf.h"

/* Returns the exit code. */
int seeding_run(const struct agent_conf *conf, const char *step);

#endif
