/* The local API (local_api.h) for requests with SQL_STREAM.
 *
 * After an answer with sql_answer.stream, the request is still in progress: its local_request must
 * stay until an answer has no stream. Each fetch calls `done` once more. The stream may be on
 * another node, if the request was forwarded.
 *
 * Threads: any, also from within `done`.
 */
#ifndef DROVER_AGENT_REQUEST_LOCAL_STREAM_H
#define DROVER_AGENT_REQUEST_LOCAL_STREAM_H

#include "agent/request/base/local_api.h"

/* Asks for the next answer; with `cancel`, that is the last. */
void local_fetch(struct service *svc, const struct local_request *r, struct sql_stream stream,
		 bool cancel);
/* The client of this snapshot is receiving a result: that time does not count against the
 * snapshot's limits, except a transactions.total_ms that an administrator has set. */
void local_snapshot_keep(struct service *svc, uint64_t group, uint64_t client, uint64_t number);

#endif
