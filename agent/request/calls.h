/* The RPC server's handler. It runs on NNG's threads, and only decodes the head of a call, checks
 * the caller's role and passes the job on.
 */
#ifndef DROVER_AGENT_REQUEST_CALLS_H
#define DROVER_AGENT_REQUEST_CALLS_H

#include "agent/request/base/service.h"

void service_call(void *ctx, struct rpc_call *call); /* ctx: struct service */

#endif
