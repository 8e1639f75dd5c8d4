/* The rows of system.scheduled_events, from this node's copy of group 0.
 *
 * A user sees those of the databases in which they have EVENT. An error's text can contain data, so
 * only admins and the definer see it.
 *
 * Threads: a worker of the pool.
 */
#ifndef DROVER_AGENT_REQUEST_REPORT_SCHEDULED_EVENTS_H
#define DROVER_AGENT_REQUEST_REPORT_SCHEDULED_EVENTS_H

#include "agent/request/base/service.h"

/* NULL: they cannot be read. */
json_t *scheduled_events_list(struct service *svc, const struct system_asker *who);

#endif
