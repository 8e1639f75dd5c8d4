/* Requests about leader placement: the statements that change priorities, zones and pins
 * (agent/members/preferences.h), and the fields that show them.
 *
 * A statement is checked and written by the leader of group 0. It fails below FEATURE_PLACEMENT,
 * for a node that is not a member, and for a pin to a node that is not a voter. Each one also ends
 * the holds of manual transfers (agent/consensus/balancer.h).
 *
 * Threads: any; placement_work may wait for a new cluster's feature level, so a worker of the pool.
 */
#ifndef DROVER_AGENT_REQUEST_BASE_PLACEMENT_H
#define DROVER_AGENT_REQUEST_BASE_PLACEMENT_H

#include "agent/executor/job.h"

#include <jansson.h>

/* Executes CLUSTER SET NODE, PIN or UNPIN. */
void placement_work(struct job *take_job);
/* The text of its event. */
void placement_describe(const struct parsed_command *c, struct buf *text);

/* Adds "priority" and "zone" (or null) to a member's object, and returns it. */
json_t *placement_add_member(struct service *svc, uint32_t id, json_t *member);
/* The id of the voter to which the group is pinned, or null. */
json_t *placement_pin_json(struct service *svc, uint32_t group);
/* This node's balancer: {"balance", "moves", "hold_s", "pending": null or {"group", "to_id",
 * "why"}}. */
json_t *placement_json(struct service *svc);

/* Transfers leadership of job->group to job->target, or to any suitable voter. */
void placement_transfer(struct job *take_job);

#endif
