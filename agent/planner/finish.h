/* Properties derived from a plan's SQL once it is complete. Parts of it are written, moved and
 * dropped while it is planned, so only the result shows what is left.
 *
 * Threads: pure. */
#ifndef DROVER_AGENT_PLANNER_FINISH_H
#define DROVER_AGENT_PLANNER_FINISH_H

#include "agent/planner/plan.h"

/* Sets d->params_of. */
void finish_params(struct plan *d);

/* Does it call one of drover's SQL functions? */
bool finish_calls_ours(const struct plan *d);

/* Completes the descriptors with hints and time zones. The rules of the zones are this node's, so a
 * session's writes and reads agree, whichever node executes them. ERR_LIMIT. */
int finish_descriptors(struct plan *d, struct err *e);

#endif
