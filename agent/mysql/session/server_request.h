/* A request that the MySQL server sends to its node for itself, not for a client.
 *
 * Its owner has one in progress at a time. `done` runs on any thread; it copies what it needs from
 * the response, and then sets `answered`, which the owner polls.
 *
 * Threads: the MySQL server's main thread.
 */
#ifndef DROVER_AGENT_MYSQL_SESSION_SERVER_REQUEST_H
#define DROVER_AGENT_MYSQL_SESSION_SERVER_REQUEST_H

#include "agent/request/base/local_api.h"

struct server_request {
	struct service *service;
	struct buf body;
	struct local_request request;
	struct slice
		origin; /* common/proto/origin.h, for statements without parameters; or empty */
	atomic_bool answered;
};

void server_request_init(struct server_request *x, struct service *service, size_t bytes_max,
			 uint32_t timeout_ms, rpc_done *done, void *ctx);
/* All statements have the same parameters. */
void server_request_send(struct server_request *x, const struct sql_request *head,
			 const char *const *statements, uint32_t n, const struct value *params,
			 uint32_t params_n);
/* CLUSTER LOCK … (agent/request/admin/lock_rows.h) */
void server_request_lock(struct server_request *x, const char *sql, const struct value *params,
			 uint32_t params_n);

#endif
