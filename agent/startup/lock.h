/* The lock on a data directory. It is held until the process ends, so that no two agents run on the
 * same data. */
#ifndef DROVER_AGENT_STARTUP_LOCK_H
#define DROVER_AGENT_STARTUP_LOCK_H

#include "common/config/conf.h"

/* Makes the directory if it is missing. ERR_REFUSED: another process holds the lock; the message
 * has its pid. */
int lock_data(const struct agent_conf *conf, struct err *e);

#endif
