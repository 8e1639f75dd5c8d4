/* The newest lines of this node's log, kept in memory for SQL queries (system.server_logs).
 *
 * Holds LOG_TAIL_LINES lines of at most LOG_TAIL_BYTES; a new line replaces the oldest. Threads:
 * any.
 */
#ifndef DROVER_AGENT_BASE_LOG_TAIL_H
#define DROVER_AGENT_BASE_LOG_TAIL_H

#include "common/buf.h"

#include <jansson.h>

#define LOG_TAIL_LINES 1000
#define LOG_TAIL_BYTES 400

struct log_tail;

struct log_tail *log_tail_new(void); /* NULL: no memory */
void log_tail_add(struct log_tail *t, const char *line);
/* [{"time":"…","level":"info","part":"raft","text":"…"}], oldest first. */
json_t *log_tail_json(struct log_tail *t);

/* Appends the lines as text, oldest first. */
void log_tail_put(struct log_tail *t, struct buf *b);

#endif
