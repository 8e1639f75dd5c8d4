/* The wording of log lines about events, and the only code that reads it.
 *
 * Consoles up to 0.4.0 find events in these lines, so the formats below, which begin them, never
 * change; the rest of a line may be reworded. Newer consoles use the event's record (node_event.h).
 * They read a line only if they have no record for it, as for older nodes, logs and recordings.
 *
 * Threads: pure.
 */
#ifndef DROVER_COMMON_PROTO_EVENT_LINE_H
#define DROVER_COMMON_PROTO_EVENT_LINE_H

#include "common/proto/node_event.h"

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

/* silent_s is for ELECTION_SILENT. has_outage: the time without writes is known. */
void event_line_print_election(const struct node_event *e, const char *leader, double silent_s,
			       bool has_outage, struct buf *text);
void event_line_print_liveness(const struct node_event *e, struct buf *text);
/* "its process has ended"; "" unless the member is absent. */
const char *liveness_cause(enum liveness p);

/* Makes a record from the part and text of a log line (common/log.h). Its topic consists of the
 * line's first words, and so differs from a node's own. false: the line is not about an event. */
bool event_line_read(struct slice part, const char *text, struct node_event *ret_event);
/* The end of an administrative event, which is the same in every node's copy; NULL: it is none. */
const char *event_line_action_id(struct slice part, const char *text);
/* "backed up the cluster to /b" from an administrative event; empty if it is about no backup. */
struct slice event_line_backup(const char *text);

#endif
