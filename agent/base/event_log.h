/* Logs an event: a line for people, and its record (common/proto/node_event.h) for consoles.
 *
 * Both are left out if the log level hides the line, except for an administrator's actions.
 *
 * A thread of its own appends the records to LOG_RECORDS_FILE, so a hung disk delays neither the
 * caller nor a log that goes elsewhere. Above EVENT_LOG_BYTES the file replaces LOG_RECORDS_FILE.1.
 * A record is lost without an error if it cannot be written, or if a pipe's worth is waiting.
 * Consoles then read its line instead.
 *
 * Threads: any.
 */
#ifndef DROVER_AGENT_BASE_EVENT_LOG_H
#define DROVER_AGENT_BASE_EVENT_LOG_H

#include "common/err.h"
#include "common/log.h"
#include "common/proto/event_line.h"

#define EVENT_LOG_BYTES (4 << 20)

/* Call it once; `dir` must stay valid. Earlier records are not stored. */
int event_log_start(const char *dir, struct err *e);
void event_log(enum log_level level, const struct node_event *e, const char *fmt, ...)
	__attribute__((format(printf, 3, 4)));

/* Records that have only a kind, or a kind and a topic. */
#define EVENT_OF(k) (&(struct node_event){.kind = LOGGED_##k})
#define EVENT_ABOUT(k, about) (&(struct node_event){.kind = LOGGED_##k, .topic = about})

#endif
