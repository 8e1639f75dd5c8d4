/* The scheduled events in a backup. They are restored with its other definitions, but without the
 * approval that lets them run (agent/mysql/event/scheduler.h).
 */
#ifndef DROVER_CONSOLE_DATA_BACKUP_RESTORE_EVENTS_H
#define DROVER_CONSOLE_DATA_BACKUP_RESTORE_EVENTS_H

#include "common/client.h"

#include <sqlite3.h>

struct restore_events {
	bool any;
	struct buf enable; /* an ALTER EVENT for each that was enabled; the caller frees it */
};

int restore_events_read(sqlite3 *db, const char *namespace, struct restore_events *events,
			struct err *e);
/* Call it before the namespace is replaced: revokes the approvals that the backup's events may
 * still have there. If there are such events, it fails unless the user is an admin. */
int restore_events_prepare(const struct restore_events *events, struct client *c,
			   const char *namespace, struct err *e);
/* Prints to standard error how to turn on the events that were enabled. */
void restore_events_report(const struct restore_events *events, const char *namespace);

#endif
