/* Logs the values that an UPDATE or DELETE destroys, for `drover undo` (RECORD_OLD in record.h).
 *
 * A DELETE gets the whole row. An UPDATE gets the columns that it changes, and the other columns of
 * the primary key and of keys with several columns, so that an undo can tell which keys move.
 *
 * Old values are never the reason that a write fails. They are left out:
 *   - of temporary tables, drover's own, the parts of virtual tables, and file systems;
 *   - of a row that takes half an entry, or that cannot be read;
 *   - once the transaction's records have a sixteenth of the size that a write may have;
 *   - while the disk is nearly full, where deleting is the remedy;
 *   - when a request is executed again because it has exceeded a limit with them.
 *
 * Threads: the connection's.
 */
#ifndef DROVER_AGENT_STORE_ROWS_OLD_VALUES_H
#define DROVER_AGENT_STORE_ROWS_OLD_VALUES_H

#include "agent/store/base/options.h"
#include "agent/store/base/request.h"
#include "agent/store/rows/capture.h"

/* Call it before each attempt of a request. */
void old_values_begin(struct capture *k, const struct store_options *o,
		      const struct store_request *r);
/* Inside the preupdate hook, directly before the row's record. `changed` is an UPDATE's mask, and
 * NULL for a DELETE. */
void old_values_put(struct capture *k, struct schema_table *t, const uint8_t *changed);
/* After the attempt has exceeded a limit. Returns true if it had old values; the next has none. */
bool old_values_give_up(const struct capture *k, struct store_request *r);

#endif
