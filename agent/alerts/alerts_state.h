/* What the files of alerts.h share. */
#ifndef DROVER_AGENT_ALERTS_ALERTS_STATE_H
#define DROVER_AGENT_ALERTS_ALERTS_STATE_H

#include "agent/alerts/alerts.h"
#include "agent/alerts/decider.h"
#include "agent/alerts/webhook.h"
#include "agent/request/base/service.h"

#include <pthread.h>

#define ALERTS_ROW "alerts"
#define ALERTS_BYTES_MAX (2u << 20) /* maximum size of a request, a response or the file */

/* Kinds of failure: one for each enum webhook_url, and one for test messages. */
enum { FAILURE_OF_TEST = WEBHOOK_URLS, FAILURES };

struct alerts {
	struct service *service;
	struct service_alerts ports;
	atomic_uint calls;
	atomic_bool stopping;

	pthread_mutex_t lock;	 /* never held during I/O */
	json_t *target;		 /* NULL: disabled */
	uint64_t target_index;	 /* of group 0, when it was last read */
	uint64_t generation;	 /* counts changes of the target */
	struct decider *decider; /* exists with the target */
	struct err failures[FAILURES];
	uint64_t heartbeat_ms; /* when the next is due; UINT64_MAX: one is being posted */
	struct {
		uint32_t id;
		uint64_t at_ms;
	} stops[CONF_NODES_MAX]; /* orderly stops that other nodes have announced */

	/* Only for the thread "alerts": */
	struct alert_survey survey;
	int64_t shared_digest, saved_digest;
	uint64_t saved_generation;
};

/* alerts.c: rereads the target if group 0 has changed. Blocks for a bounded time. */
int alerts_read_target(struct alerts *a, struct err *e);
/* With the lock. `why` NULL: the failure is over. */
void alerts_set_failure(struct alerts *a, unsigned which, const struct err *why);

/* alerts_survey.c: asks all members, and fills a->survey. That borrows from the result, which the
 * caller frees. NULL: there is no survey. */
json_t *alerts_survey(struct alerts *a);
json_t *alerts_survey_respond(struct alerts *a, const json_t *request);
void alerts_survey_announce_stop(struct service *svc);
void alerts_survey_note_stop(struct alerts *a, uint32_t id);

/* alerts_call.c: the functions of service_alerts */
void alerts_take_call(void *ctx, struct rpc_call *take_call);
json_t *alerts_status(void *ctx);

#endif
