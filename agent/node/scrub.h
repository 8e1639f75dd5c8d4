/* Reads the node's files in the background, so that damage is found before the data is needed.
 *
 * A pass verifies each source in turn, at scrub_mb per second. The first begins SCRUB_DELAY_MS
 * after the start, and each later one at least SCRUB_EVERY_MS after the last began, or at once when
 * scrub_mb changes. A source reports and repairs its own damage; this module only paces it.
 *
 * Threads: one of its own, with low priority.
 */
#ifndef DROVER_AGENT_NODE_SCRUB_H
#define DROVER_AGENT_NODE_SCRUB_H

#include "common/err.h"

#define SCRUB_DELAY_MS 60000
#define SCRUB_EVERY_MS 3600000

struct scrub;
struct service;

int scrub_start(struct scrub **ret_scrub, struct service *svc, struct err *e);
/* Waits for the current step. The memory stays, for the metrics. */
void scrub_stop(struct scrub *s);

#endif
