/* CREATE, ALTER and DROP EVENT.
 *
 * CREATE and ALTER are planned up to three times: as a query for the schedule's values, as a
 * request for the states of events, and as the schema change. The first result includes the time
 * and the random ids, so planning again gives the same definition.
 */
#ifndef DROVER_AGENT_PLANNER_DDL_EVENT_H
#define DROVER_AGENT_PLANNER_DDL_EVENT_H

#include "agent/planner/emit.h"
#include "common/mysql/schema/event.h"

#include <jansson.h>

/* What the session must record in group 0 (agent/mysql/session/event_statement.h). */
struct event_change {
	struct event event;
	char approves[EVENT_VERSION_BYTES], revokes[EVENT_VERSION_BYTES]; /* "": none */
};

void plan_event(struct emit *m, const struct ast *x);
void plan_drop_event(struct emit *m, const struct ast *x);

/* The result of CLUSTER EVENT TIMES, which the caller frees. NULL: an error, or the session has to
 * fetch it and plan again. */
json_t *event_states(struct emit *m);
/* Sets the status that an enabled event has in effect: REPLICA_DISABLED if it was copied from
 * another database, DISABLED if it is complete. Returns when it last started, or 0. */
int64_t event_apply_state(struct event *e, const json_t *states, const char *database);
/* Fails the statement and returns NULL if this node lacks the zone. The caller frees it. */
struct zone *event_zone(struct emit *m, struct slice name);

#endif
