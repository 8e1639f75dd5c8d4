/* The scheduler's and the runners' own requests to their node, as an admin.
 *
 * Threads: any that may wait for EVENT_REQUEST_MS.
 */
#ifndef DROVER_AGENT_MYSQL_EVENT_REQUEST_H
#define DROVER_AGENT_MYSQL_EVENT_REQUEST_H

#include "agent/request/base/service.h"

#define EVENT_REQUEST_MS 3000

/* `param` may be NULL, and `origin` (common/proto/origin.h) empty. *ret_answer points into `body`.
 */
int event_request(struct service *svc, const struct sql_request *head, const char *sql,
		  const struct value *param, struct slice origin, struct buf *body,
		  struct sql_answer *ret_answer, struct err *e);
/* A statement of agent/request/admin/event_rows.h. Returns its result, which is a JSON null if it
 * has none; NULL: the request has failed, but may have taken effect. */
json_t *event_request_rows(struct service *svc, const char *sql, json_t *take_param);
/* The same for CLUSTER EVENT UPDATE or CLAIM, of a row that CLUSTER EVENT LIST has returned. */
json_t *event_request_change(struct service *svc, const char *sql, const json_t *row,
			     json_t *take_expect, json_t *take_set);
/* Waits until the semaphore is posted, or for that long. */
void event_request_wait(sem_t *wake, uint64_t wait_ms);

#endif
