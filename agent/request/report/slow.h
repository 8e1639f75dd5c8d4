/* Slow statements: logs which statements kept a node busy, for which user, and for how long.
 *
 * Only the time in which SQLite worked on the request counts, not the time it waited in a queue or
 * for other nodes. A slow write delays all others of its group.
 *
 * Threads: any.
 */
#ifndef DROVER_AGENT_REQUEST_REPORT_SLOW_H
#define DROVER_AGENT_REQUEST_REPORT_SLOW_H

#include "agent/executor/job.h"

/* Call it before an SQL request is answered: logs it if it took longer than slow_ms. */
void slow_look(const struct job *job);

#endif
