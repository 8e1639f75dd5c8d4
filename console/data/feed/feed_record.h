/* Converts a change of the feed back to the records of a log entry (common/proto/record.h), which
 * an agent can apply.
 *
 * The feed names columns and does not describe tables. The record's table therefore consists of the
 * columns that the line names, and the rowid is a key column like any other.
 *
 * Threads: any.
 */
#ifndef DROVER_CONSOLE_DATA_FEED_FEED_RECORD_H
#define DROVER_CONSOLE_DATA_FEED_FEED_RECORD_H

#include "console/data/feed/feed_line.h"

/* Appends a BATCH that has this one change. ERR_INVALID: a value is malformed. ERR_NOMEM */
int feed_record_put(struct buf *b, const struct feed_line *l, struct err *e);

#endif
