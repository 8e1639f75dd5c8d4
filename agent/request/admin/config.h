/* RPC_CONFIG: an admin changes cluster-wide settings (agent/members/settings.h) on group 0's
 * leader.
 *
 * The request is {"expect":{...},"changes":{...}}, where null removes a value; the response is
 * {"index":N}. All changes are made in one entry, and only if the stored values still equal
 * `expect`, so that two valid changes cannot add up to an invalid one. ERR_CONFLICT: they do not.
 *
 * Threads: any; does not wait.
 */
#ifndef DROVER_AGENT_REQUEST_ADMIN_CONFIG_H
#define DROVER_AGENT_REQUEST_ADMIN_CONFIG_H

#include "agent/request/base/service.h"

void config_call(struct service *svc, struct rpc_call *take_call);

#endif
