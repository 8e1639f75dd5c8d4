/* What a node keeps in memory of group 0's rows about scheduled events
 * (agent/request/admin/event_rows.h), so that a cluster without events need not poll for them.
 *
 * Threads: group 0's executor writes it; any may read.
 */
#ifndef DROVER_AGENT_MEMBERS_EVENT_SUMMARY_H
#define DROVER_AGENT_MEMBERS_EVENT_SUMMARY_H

#include "common/proto/value.h"

#include <semaphore.h>

#define EVENT_ROWS "secrets.name >= 'event:' AND secrets.name < 'event;'"
#define EVENTS_EXIST "EXISTS(SELECT 1 FROM secrets WHERE " EVENT_ROWS ")"
/* When the scheduler was last turned on, in seconds since 1970; -1 while it is off. */
#define EVENTS_SINCE "ifnull((SELECT value FROM secrets WHERE name = 'event_scheduler'), 0)"
#define EVENTS_SET_SINCE "REPLACE INTO secrets(name, value) SELECT 'event_scheduler', "
/* An array of the rows, least recently started first. Each gets its "id", and its "database" unless
 * that was dropped. */
#define EVENT_ROWS_SELECT                                                                      \
	"SELECT json_group_array(json_set(value, '$.database', db, '$.id', id)) FROM (SELECT " \
	"value, n.name AS db, substr(secrets.name, -16) AS id FROM " EVENT_ROWS_JOINED         \
	" ORDER BY value ->> 'started')"
#define EVENT_ROWS_JOINED \
	"secrets LEFT JOIN namespaces n ON n.id = " EVENT_NAMESPACE " WHERE " EVENT_ROWS
#define EVENT_NAMESPACE "CAST(substr(secrets.name, 7) AS INTEGER)"
#define EVENT_SUMMARY_SELECT "SELECT " EVENTS_EXIST ", " EVENTS_SINCE " < 0"

struct event_summary {
	atomic_bool any, off;
	sem_t *_Atomic wake; /* if not NULL, it is posted when `any` becomes true */
};

/* Takes the row of EVENT_SUMMARY_SELECT. It is a row callback for store_select. */
int event_summary_row(void *summary, const struct value *v, unsigned n);

#endif
