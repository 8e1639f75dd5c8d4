/* Brings queued changes to the current schema, by converting their rows
 * (common/mysql/row_conversion.h) with the changes in schema_log.h. The resolver sees only current
 * names.
 *
 * It rejects nothing. A written value whose column is gone, or that cannot be converted, stays as
 * it is with FORMAT_DROPPED or FORMAT_UNCONVERTED. The resolver then rejects it, the conflict
 * shows it, and a retry can correct it. The result can be adapted again after further changes.
 *
 * Bound: if conversions would take a transaction beyond merge_bytes_max(), none is made.
 *
 * Threads: the store's.
 */
#ifndef DROVER_AGENT_STORE_MERGE_ADAPT_H
#define DROVER_AGENT_STORE_MERGE_ADAPT_H

#include "agent/store/merge/target.h"

/* Each replaces its input, if necessary, by a copy in `memory`, which must be empty. */
int adapt_queue(struct targets *all, struct rd *queue, struct buf *memory, struct err *e);
int adapt_changes(struct targets *all, struct slice *changes, struct buf *memory, struct err *e);

#endif
