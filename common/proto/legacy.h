/* The boundary to releases up to 0.3.0, which pass as text what later ones pass as fields.
 *
 * Their errors are a code and a message, and they act on how the message begins. So the detail of
 * their errors is recovered here, and the messages that they get begin as they expect, however ours
 * are worded. Programs that use HTTP or the command line get the same messages.
 *
 * Their statements have no descriptor. Its facts are comments in the text.
 *
 * The texts in this module are part of a released protocol, and never change.
 *
 * Threads: pure.
 */
#ifndef DROVER_COMMON_PROTO_LEGACY_H
#define DROVER_COMMON_PROTO_LEGACY_H

#include "common/mysql/condition.h"
#include "common/proto/sql.h"

/* Fills the detail of a response that came without one. */
void legacy_error_read(struct sql_answer *a);

#define LEGACY_ERROR_BYTES_MAX (CONDITION_BYTES_MAX + 512)
/* Writes and returns the message for a reader that gets no detail. */
const char *legacy_error_print(const struct err *e, char ret_text[LEGACY_ERROR_BYTES_MAX]);

/* Appends a statement's text with the comments that stand for its descriptor. */
void legacy_statement_print(const struct sql_statement *s, struct buf *text);
/* The reverse: fills the descriptor. `flags` are the request's. Hints are read only if `space` is
 * given, into which *s may then point. */
void legacy_statement_read(struct sql_statement *s, uint32_t flags, struct buf *space);

/* Statements with TRAIT_SWEEPS and TRAIT_SAMPLES. A table's name may follow the second one, which
 * is also for clients, since they cannot send a descriptor. */
#define LEGACY_ANALYZE_SWEEPS "ANALYZE /* stale */ sqlite_schema"
#define LEGACY_ANALYZE_SAMPLES "ANALYZE /* sampled */"

/* They lack my_note(sql) and my_is_rule(sql), for a trigger's row of sqlite_schema. */
#define LEGACY_TRIGGER_NOTE \
	"iif(instr(sql,' BEGIN /*my1 '),substr(sql,instr(sql,' BEGIN /*my1 ')+7),'')"
#define LEGACY_IS_RULE "name LIKE '%.touch'"

/* They ignore unknown flags, except in a request that begins with this statement. */
bool legacy_rejects_flags(struct slice first_statement);

/* They lack precondition_failed(). This expression fails there too. */
#define LEGACY_FAILURE "abs(-9223372036854775808)"
#define LEGACY_FAILURE_REASON REASON_INTEGER_RANGE

/* Their RPC failures have no detail. Is it that of a node that is stopping? */
bool legacy_is_stopping(int status, struct slice text);
/* Does the error say that the node is too old for the RPC method, or for CLUSTER SET or PIN? */
bool legacy_lacks_method(const struct err *e);
bool legacy_lacks_placement(const struct err *e);

/* Consoles of all releases find events in the lines of log files, journals and recordings, so one
 * text must serve old and new readers. These formats begin such lines; the rest may be reworded. */
#define LEGACY_LOG_START "%s starts"
#define LEGACY_LOG_STOP "%s: stopping"
#define LEGACY_LOG_PAUSE "this process was stopped"
#define LEGACY_LOG_RESOLVED "no longer: "
#define LEGACY_LOG_DISK_FREE "the disk of %s has free space again"
#define LEGACY_LOG_DISKS_FREE "the nodes' disks have space for file systems again"
#define LEGACY_LOG_BASE_COPY "uploaded a base copy"
#define LEGACY_LOG_HANDOVER "%s hands %s over to "
#define LEGACY_LOG_LEAD_LOST "%s leads %s no longer: "
#define LEGACY_LOG_HEALED "'%s' healed "
#define LEGACY_LOG_CUT_EXPIRED "the network cut by "
#define LEGACY_LOG_FAULT_ENDED " ended: " /* after the fault's description */
/* An administrative event: this, the user's name, a quote and the action. */
#define LEGACY_LOG_USER "user '"
#define LEGACY_LOG_TRANSFER "started a leadership transfer"
#define LEGACY_LOG_BACKUP "backed up "

enum legacy_event {
	LEGACY_EVENT_NONE,
	LEGACY_EVENT_START,
	LEGACY_EVENT_STOP,
	LEGACY_EVENT_PAUSE,
	LEGACY_EVENT_RESOLVED,
	LEGACY_EVENT_BASE_COPY,
	LEGACY_EVENT_LEAD_ENDED,
	LEGACY_EVENT_FAULT,
	LEGACY_EVENT_FAULT_ENDED,
	LEGACY_EVENT_ACTION,
	LEGACY_EVENT_TRANSFER,
	LEGACY_EVENT_OTHER, /* a problem, or an election */
	LEGACY_EVENTS
};
/* `part` and `text` are those of a log line (common/log.h). */
enum legacy_event legacy_event_read(struct slice part, const char *text);

/* What happened to the previous leader. */
enum legacy_cause {
	LEGACY_CAUSE_UNKNOWN, /* the new one has known no leader since it started */
	LEGACY_CAUSE_REELECTED,
	LEGACY_CAUSE_KILLED,
	LEGACY_CAUSE_HOST_LOST,
	LEGACY_CAUSE_HANDED_OVER,
	LEGACY_CAUSE_SILENT,
	LEGACY_CAUSE_STEPPED_DOWN,
	LEGACY_CAUSE_LONG_WAIT, /* logged by a follower instead of the new leader */
	LEGACY_CAUSES
};

/* The log line about a group's new leader. */
struct legacy_election {
	uint32_t group;
	uint64_t term;
	enum legacy_cause cause;
	char from[96];	    /* the previous leader's name; "" if the cause names none */
	uint64_t outage_ms; /* the time without writes */
	bool has_outage;
	double silent_s; /* with LEGACY_CAUSE_SILENT; it is not read */
};
void legacy_election_print(const struct legacy_election *l, const char *leader, struct buf *text);
/* false: the line is about something else. */
bool legacy_election_read(const char *text, struct legacy_election *ret_election);

#endif
