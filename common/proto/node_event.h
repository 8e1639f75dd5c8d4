/* The record of an event: what a node knows when it logs a line of the part `event` or `fault`.
 *
 * Consoles act on these fields, and only show the line. The record travels beside its line as JSON
 * (drover-formats(7), "Event records"). Names of fields and values never change; readers skip
 * unknown fields. For lines without a record, see event_line.h.
 *
 * Threads: pure.
 */
#ifndef DROVER_COMMON_PROTO_NODE_EVENT_H
#define DROVER_COMMON_PROTO_NODE_EVENT_H

#include "common/json.h"

enum logged_kind {
	LOGGED_START,
	LOGGED_STOP,
	LOGGED_PAUSE,
	LOGGED_NOTICE,	 /* a problem begins, or anything else that has no kind of its own */
	LOGGED_RESOLVED, /* the problem with this topic has ended */
	LOGGED_BASE_COPY,
	LOGGED_ELECTION,
	LOGGED_LEAD_ENDED,
	LOGGED_LIVENESS, /* another member has gone or returned; every node that notices logs it */
	LOGGED_FAULT,
	LOGGED_FAULT_ENDED,
	LOGGED_ACTION, /* of an administrator */
	LOGGED_TRANSFER,
	LOGGED_KINDS
};

/* What happened to the previous leader. */
enum election_cause {
	ELECTION_UNKNOWN, /* the new one has known no leader since it started */
	ELECTION_REELECTED,
	ELECTION_KILLED,
	ELECTION_HOST_LOST,
	ELECTION_HANDED_OVER,
	ELECTION_SILENT,
	ELECTION_STEPPED_DOWN,
	ELECTION_LONG_WAIT, /* logged by a follower instead of the new leader */
	ELECTION_CAUSES
};

enum liveness {
	LIVENESS_BACK,
	LIVENESS_REMOVED, /* while it was absent */
	/* From here on, the member has become absent. */
	LIVENESS_PROCESS_ENDED,
	LIVENESS_HOST_LOST,
	LIVENESS_SILENT,
	LIVENESS_NOT_FOLLOWING,
	LIVENESS_NEVER_HEARD,
	LIVENESS_KINDS
};

/* A field is 0 or "" for the kinds that its comment does not name. */
struct node_event {
	enum logged_kind kind;
	char topic[48];	    /* NOTICE, RESOLVED: the same for a problem and its end */
	char member[96];    /* ELECTION: the previous leader, if known; LIVENESS: who it is about */
	uint64_t lasted_ms; /* ELECTION: the time without writes; LIVENESS: the absence so far */
	uint32_t group;	    /* ELECTION, like the next two */
	uint64_t term;
	enum election_cause cause;
	enum liveness liveness; /* LIVENESS, like the next one */
	bool in_minority;	/* the node that logs it may be the one that is cut off */
};

/* NULL: no memory. */
json_t *node_event_json(const struct node_event *e);
/* false: `json` is NULL or no record, or it has a kind or cause that this release does not know. */
bool node_event_read(const json_t *json, struct node_event *ret_event);

static inline bool liveness_is_absent(enum liveness p)
{
	return p >= LIVENESS_PROCESS_ENDED;
}
/* Can events of two nodes, with these times and lasted_ms, be about the same change? */
bool liveness_coincides(uint64_t a_us, uint64_t a_absent_ms, uint64_t b_us, uint64_t b_absent_ms);

#endif
