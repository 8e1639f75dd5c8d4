/* Answers RPC_STATUS, _NAMESPACES, _GROUPS, _WAL and _DIGEST. Called by the pool's workers. The
 * formats are in drover-formats(7). */
#ifndef DROVER_AGENT_REQUEST_REPORT_STATUS_H
#define DROVER_AGENT_REQUEST_REPORT_STATUS_H

#include "agent/executor/job.h"

#include "common/proto/incarnation.h"

#include <jansson.h>

/* The active faults, in the form of the status. */
json_t *status_faults(struct service *svc);

void status_answer(struct service *svc, struct job *take_job);
void status_answer_namespaces(struct service *svc, struct job *take_job);
void status_answer_groups(struct service *svc, struct job *take_job);
void status_answer_wal(struct service *svc, struct job *take_job);
/* Appends the response to RPC_DIGEST. false: this node has no digests at that index. */
bool status_put_digest(struct service *svc, uint32_t group, uint64_t index, struct buf *b);
void status_answer_digest(struct service *svc, struct job *take_job);

enum status_part {
	STATUS_ALL,    /* RPC_STATUS, the feed "stats" */
	STATUS_MOVING, /* the feed "pulse": without values that seldom change */
};
json_t *status_object(struct service *svc, enum status_part part);
/* Appends the status as JSON. */
void status_json(struct service *svc, enum status_part part, struct buf *b);

/* The incarnation reported to clients: none until a recovery has started its new one. */
struct incarnation status_incarnation(struct service *svc);
/* Answers a former member (members/trust.c): RPC_STATUS and RPC_ALERTS with
 * {"removed":true,"incarnation":…}, everything else with ERR_AUTH. */
struct rpc_call;
void status_answer_removed(struct service *svc, struct rpc_call *take_call);

#endif
