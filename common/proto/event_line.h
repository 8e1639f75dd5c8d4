/* The log lines in which consoles find events.
 *
 * Consoles of all releases read them from log files, journals and recordings, so one text must
 * serve old and new readers. The formats below begin such lines and never change; the rest of a
 * line may be reworded. The lines about elections and about absent members are written and read
 * only here.
 *
 * Threads: pure.
 */
#ifndef DROVER_COMMON_PROTO_EVENT_LINE_H
#define DROVER_COMMON_PROTO_EVENT_LINE_H

#include "common/buf.h"

#define EVENT_LINE_START "%s starts"
#define EVENT_LINE_STOP "%s: stopping"
#define EVENT_LINE_PAUSE "this process was stopped"
#define EVENT_LINE_RESOLVED "no longer: "
#define EVENT_LINE_DISK_FREE "the disk of %s has free space again"
#define EVENT_LINE_DISKS_FREE "the nodes' disks have space for file systems again"
#define EVENT_LINE_BASE_COPY "uploaded a base copy"
#define EVENT_LINE_HANDOVER "%s hands %s over to "
#define EVENT_LINE_LEAD_LOST "%s leads %s no longer: "
#define EVENT_LINE_HEALED "'%s' healed "
#define EVENT_LINE_CUT_EXPIRED "the network cut by "
#define EVENT_LINE_FAULT_ENDED " ended: " /* after the fault's description */
/* An administrative event: this, the user's name, a quote and the action. */
#define EVENT_LINE_USER "user '"
#define EVENT_LINE_TRANSFER "started a leadership transfer"
#define EVENT_LINE_BACKUP "backed up "

enum logged_kind {
	LOGGED_NONE,
	LOGGED_START,
	LOGGED_STOP,
	LOGGED_PAUSE,
	LOGGED_RESOLVED,
	LOGGED_BASE_COPY,
	LOGGED_LEAD_ENDED,
	LOGGED_FAULT,
	LOGGED_FAULT_ENDED,
	LOGGED_ACTION,
	LOGGED_TRANSFER,
	LOGGED_OTHER, /* a problem, an election, or a liveness_line */
	LOGGED_KINDS
};
/* `part` and `text` are those of a log line (common/log.h). */
enum logged_kind event_line_kind(struct slice part, const char *text);
/* A number, never 0, that the line about a problem shares with the line about its end. */
uint32_t event_line_topic(const char *text);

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

/* The log line about a group's new leader. */
struct election_line {
	uint32_t group;
	uint64_t term;
	enum election_cause cause;
	char from[96];	    /* the previous leader's name; "" if the cause names none */
	uint64_t outage_ms; /* the time without writes */
	bool has_outage;
	double silent_s; /* with ELECTION_SILENT; it is not read */
};
void event_line_print_election(const struct election_line *l, const char *leader, struct buf *text);
/* false: the line is about something else. */
bool event_line_read_election(const char *text, struct election_line *ret_election);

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

/* Can lines of two nodes, with these times and absent_ms, be about the same change? */
bool liveness_coincides(uint64_t a_us, uint64_t a_absent_ms, uint64_t b_us, uint64_t b_absent_ms);

/* The log line about another member that has gone or returned. Every node that notices logs it. */
struct liveness_line {
	char member[64];
	enum liveness liveness;
	uint64_t absent_ms; /* so far; the line has tenths of a second */
	bool in_minority;   /* the node that logs it may be the one that is cut off */
};
static inline bool liveness_is_absent(enum liveness p)
{
	return p >= LIVENESS_PROCESS_ENDED;
}
/* "its process has ended"; "" unless the member is absent. */
const char *liveness_cause(enum liveness p);
void event_line_print_liveness(const struct liveness_line *l, struct buf *text);
/* false: the line is about something else. */
bool event_line_read_liveness(const char *text, struct liveness_line *ret_liveness);

#endif
