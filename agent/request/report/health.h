/* Health: whether this node can do its work, for load balancers and the like.
 *
 * Threads: any.
 */
#ifndef DROVER_AGENT_REQUEST_REPORT_HEALTH_H
#define DROVER_AGENT_REQUEST_REPORT_HEALTH_H

#include <jansson.h>
#include <stdint.h>

struct service;

/* Call it before the list of problems is shown. It ends the problem of a missing leader as soon as
 * there is one, since elections take only a fraction of a second. Any thread. */
void health_heard(struct service *svc);

struct health {
	bool led;	  /* this node knows a leader of every group */
	bool able;	  /* no problem stops it (problems.h), or it is read_only */
	bool read_only;	  /* its disk is full, and so is that of every other member that answers */
	bool offline;	  /* a replica that is cut off, and queues writes */
	bool is_degraded; /* this node or another that answered has problems worse than notes */
	json_t *problems; /* from problems_json; the caller must free it */
};
void health_look(struct service *svc, struct health *ret_health);

/* May requests be sent to this node? HTTP's health routes and `droverd --health` say the same. */
bool health_ready(const struct health *h);
/* The state in one word: "offline", "waiting" (for a leader), "failing" (not `able`), "read_only",
 * or else the string `fine`. */
const char *health_word(const struct health *h, const char *fine);
/* {"status":"ok","ready":true}, for the status. "status" is from health_word(), or is "starting" or
 * "stopping"; in these two states the node is not ready. */
json_t *health_json(struct service *svc);

/* Has this member, or this node itself, only notes as problems? Also true if nothing is known. */
bool health_of_member(struct service *svc, uint32_t id);

#endif
