/* Tells a peer that refuses our key from one that cannot be reached. Requests fail with
 * ERR_UNREACHABLE in both cases, because a node may only be late to learn of a new key.
 *
 * Threads: any.
 */
#ifndef DROVER_COMMON_RPC_REFUSAL_H
#define DROVER_COMMON_RPC_REFUSAL_H

#include "common/rpc.h"

/* Whether the connection is down, and its last attempt ended with such a refusal. */
bool rpc_conn_is_refused(struct rpc_conn *c);

#endif
