/* droverd recover --force-new-cluster: asks the operator to confirm, then calls
 * consensus/recover.h. */
#ifndef DROVER_AGENT_STARTUP_FORCE_H
#define DROVER_AGENT_STARTUP_FORCE_H

#include "common/config/conf.h"

/* Returns the exit code: 0 done, 1 failed, 8 refused (not confirmed, other nodes still run, or the
 * data belong to another cluster). */
int force_new_cluster(const struct agent_conf *conf, bool yes);

#endif
