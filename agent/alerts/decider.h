/* Decides when incidents begin and end, and which node posts their messages.
 *
 * Every voter and learner works in rounds: decider_begin, a survey of all members that also merges
 * their incidents, then decider_end. All of them time the conditions, so that a failover does not
 * restart the wait, but only the coordinator opens and closes incidents. That is the leader of
 * group 0 or, without one, the responding node with the lowest id.
 *
 * A condition's timer counts up while the condition holds and down while it does not, so a node
 * that keeps crashing is reported too. Its incident ends once it has been absent for the delay,
 * doubled for each recurrence within an hour. An incident is neither opened nor closed while its
 * condition is a symptom of another incident.
 *
 * Any node may post. It claims the right to post before a survey, and posts only if the survey
 * shows no other claim; of two claimants, the higher id withdraws. So the others know an incident's
 * id before the webhook does, and take over from a node that cannot reach it. A message is
 * repeated, with the same id, only if its success did not become known. Nodes that cannot reach
 * each other decide independently.
 *
 * A removed node only closes a quorum-lost incident that it reported while it was cut off.
 *
 * Threads: pure; no clock, I/O or randomness.
 */
#ifndef DROVER_AGENT_ALERTS_DECIDER_H
#define DROVER_AGENT_ALERTS_DECIDER_H

#include "agent/alerts/incidents.h"
#include "agent/members/member_list.h"

#define DECIDER_TIMERS_MAX 256 /* further conditions have to wait */

struct surveyed {
	uint32_t id;
	char name[LINK_NAME_MAX];
	enum member_role role;
	bool responds;
	bool heard;	 /* some node that responds to the survey hears this one */
	bool restarting; /* it has recently announced an orderly stop */
	/* From its response: */
	bool active; /* it runs rounds for the same webhook */
	bool leads;  /* it leads group 0 */
	bool claims;
	uint64_t led;		/* a bit for each group whose leader it hears */
	const json_t *problems; /* of problems_json */
};

struct alert_survey {
	uint64_t now_ms, wall_us, random;
	uint32_t groups_n;
	bool removed; /* a member has said that this node was removed, which is final */
	size_t n;
	struct surveyed members[CONF_NODES_MAX]; /* by ascending id, with this node */
};

struct condition_timer {
	struct incident_cause cause;
	bool present, was_present;
	uint64_t present_ms, absent_ms;
};

/* Zero it, and set the first three fields. Only `incidents` must survive a restart. Save them
 * between a survey and decider_end: an incident that was saved before a survey had shared it would,
 * after a restart, duplicate the one that the other nodes have opened meanwhile. */
struct decider {
	uint32_t self;
	uint64_t delay_ms;
	bool ignored[CONDITIONS];
	struct incidents incidents;
	bool coordinates, claims, posting;
	struct alert_incident message; /* the incident whose next message it claims to post */
	bool yields;
	unsigned failures;
	uint64_t round_ms, retry_ms;
	size_t timers_n;
	struct condition_timer timers[DECIDER_TIMERS_MAX];
};

void decider_begin(struct decider *d, uint64_t now_ms);
/* true: post the next message of d->message, then call decider_posted. Rounds go on meanwhile. */
bool decider_end(struct decider *d, const struct alert_survey *s);
void decider_posted(struct decider *d, bool accepted, uint64_t now_ms);

#endif
