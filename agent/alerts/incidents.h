/* The recent incidents, and which of their two messages the webhook has accepted. The list is also
 * the queue of unsent messages.
 *
 * Every node that may send has a copy. An incident only moves forward, so copies can be merged in
 * any order and need no quorum. A full list drops the incident that was closed first, sent or not.
 *
 * Threads: pure.
 */
#ifndef DROVER_AGENT_ALERTS_INCIDENTS_H
#define DROVER_AGENT_ALERTS_INCIDENTS_H

#include "agent/base/conditions.h"
#include "common/link.h"

#define INCIDENTS_MAX 128
#define INCIDENTS_OPEN_MAX 64 /* further incidents open only when others have closed */
#define INCIDENT_ID_SIZE 17

enum incident_sent { SENT_NOTHING, SENT_FIRING, SENT_RESOLVED };

struct incident_cause {
	unsigned kind; /* of conditions.h */
	/* Tells incidents of one kind apart. By the kind's scope, it is the node's id (PER_NODE), 0
	 * (PER_CLUSTER) or the problem's `about` (PER_SUBJECT). */
	uint32_t subject;
	uint32_t node; /* the node that is down, or that reported the problem */
	char node_name[LINK_NAME_MAX];
	char detail[PROBLEM_TEXT_MAX], remedy[PROBLEM_TEXT_MAX];
};

struct alert_incident {
	char id[INCIDENT_ID_SIZE];
	struct incident_cause cause;
	uint32_t voters, working; /* node counts when the incident was opened */
	uint64_t opened, closed;  /* logical times, which order the messages; closed 0: not yet */
	uint64_t since_us, until_us;
	enum incident_sent sent;
};

struct incidents {
	size_t n;
	struct alert_incident list[INCIDENTS_MAX];
};

void incidents_merge(struct incidents *all, const struct alert_incident *one);
/* A logical time after all in the list. */
uint64_t incidents_next_time(const struct incidents *all);
size_t incidents_count_open(const struct incidents *all);
size_t incidents_count_unsent(const struct incidents *all); /* messages */
/* The incident with the oldest unsent message, or NULL. */
const struct alert_incident *incidents_first_unsent(const struct incidents *all);
/* Equal for lists with the same contents; 0 if it is empty. */
int64_t incidents_digest(const struct incidents *all);

json_t *incidents_json(const struct incidents *all);
/* Skips malformed incidents, and those of unknown kinds. Accepts NULL. */
void incidents_merge_json(struct incidents *all, const json_t *array);

#endif
