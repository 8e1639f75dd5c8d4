/* Functions of connections that only the cluster client needs, beyond common/rpc.h. */
#ifndef DROVER_COMMON_RPC_CONN_H
#define DROVER_COMMON_RPC_CONN_H

#include "common/rpc.h"

/* The first half of rpc_conn_free: closes the link, fails all requests and waits for callbacks.
 * Later requests fail with ERR_UNREACHABLE. */
void rpc_conn_stop(struct rpc_conn *c);
/* Lets the request that was started with these arguments, if any, time out within left_ms. */
void rpc_conn_expire(struct rpc_conn *c, rpc_done *done, const void *ctx, uint32_t left_ms);

#endif
