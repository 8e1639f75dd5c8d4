/* Tells people about this node's damaged copies: as problems, and once each in the log.
 *
 * The problem is `diverged` for a copy that differs and `damaged` for any other. Both take the node
 * out of load balancers. If no other voter is fitter, that would leave them without any node, so
 * the problem is then `data_suspect`.
 *
 * Threads: the repair's.
 */
#ifndef DROVER_AGENT_REPAIR_DAMAGE_REPORT_H
#define DROVER_AGENT_REPAIR_DAMAGE_REPORT_H

#include "agent/repair/mender.h"

/* Updates the problems. */
void damage_report(struct service *svc, const struct mender *m);
/* Logs the findings since the last call. Returns whether there were any in this group. */
bool damage_report_news(struct service *svc, uint32_t group);
/* The names of the namespaces whose copies are damaged. */
json_t *damage_report_names(struct service *svc);

#endif
