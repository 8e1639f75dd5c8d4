/* The requests that the node itself sends to a namespace or its user shards.
 *
 * Threads: any; a lookup has one request at a time.
 */
#ifndef DROVER_AGENT_REQUEST_PER_USER_LOOKUP_H
#define DROVER_AGENT_REQUEST_PER_USER_LOOKUP_H

#include "agent/request/base/local_api.h"

struct user_lookup {
	struct service *service;
	uint64_t deadline_ms;
	struct local_request request;
	uint32_t node; /* local_request.node */
	struct buf body;
	struct buf answer; /* the last one that lookup_take() has kept */
};

void lookup_init(struct user_lookup *l, struct service *svc, uint64_t deadline_ms);
void lookup_done(struct user_lookup *l);

/* Sends `sql`, which may have several statements, with the node's rights. */
void lookup_send(struct user_lookup *l, const struct sql_request *head, struct slice sql,
		 rpc_done *done, void *ctx);
/* Call it in `done`. Returns the request's error, or keeps the answer until the next call.
 * ret_rows: its first result. */
int lookup_take(struct user_lookup *l, int status, struct slice body, struct sql_result *ret_rows,
		uint64_t *ret_index, struct err *e);

#endif
