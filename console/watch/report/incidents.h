/* Groups a timeline into incidents.
 *
 * An incident begins with an event that is trouble. It lasts until the members that went away have
 * returned or been removed, and the problems that have a recorded end have ended. Trouble within
 * INCIDENT_GAP_US after that continues it. It also takes the other events within INCIDENT_MARGIN_US
 * of its ends, such as the command that caused it. Incidents share no events.
 *
 * Threads: pure. Results point into the events.
 */
#ifndef DROVER_CONSOLE_WATCH_REPORT_INCIDENTS_H
#define DROVER_CONSOLE_WATCH_REPORT_INCIDENTS_H

#include "console/watch/model/model.h"

#define INCIDENT_GAP_US 60000000u
#define INCIDENT_MARGIN_US 10000000u
#define INCIDENT_BRIEF_US 5000000u
#define INCIDENT_PROBLEMS_MAX 6
#define INCIDENT_ABSENCES_MAX CONF_NODES_MAX /* further ones only extend the incident */

struct incident_timeline {
	const struct model_event *events[MODEL_EVENTS_MAX]; /* in order of time */
	size_t n;
	uint64_t from_us, to_us;
	const char *absent[CONF_NODES_MAX]; /* the members that do not work at to_us */
	size_t absent_n;
	bool no_quorum; /* at to_us */
};

struct absence {
	const char *member, *cause; /* cause "": it went away before the timeline begins */
	uint64_t from_us, to_us;
	enum { ABSENCE_RETURNED, ABSENCE_REMOVED, ABSENCE_OPEN, ABSENCE_END_UNKNOWN } outcome;
};

struct incident {
	size_t first, end; /* its events; `end` is not one of them */
	uint64_t from_us, to_us;
	const struct model_event *trigger; /* the first trouble */
	bool open;			   /* a member is still absent */
	struct absence absences[INCIDENT_ABSENCES_MAX];
	size_t absences_n;
	/* The first event of each problem (model_event.topic) other than the trigger's, unless the
	 * problem ended within INCIDENT_BRIEF_US. */
	const struct model_event *problems[INCIDENT_PROBLEMS_MAX];
	size_t problems_n;
	bool more_problems;
	unsigned leader_changes;
	uint64_t outage_ms;  /* the longest time without a leader */
	bool outage_unknown; /* a new leader did not know that time, or there is none yet */
};

/* Finds the first incident in the events from `from` on. false: there is none. */
bool incident_next(const struct incident_timeline *t, size_t from, struct incident *ret_incident);

#endif
