/* Keeps the permanent ids of a namespace's tables and columns (common/proto/object_id.h).
 *
 * Each is a row of drover_meta: the key, the id, the id of a column's table, and -3. A table's
 * change has its encoding in place of the id, and -4. Every node derives them from the log's table
 * events, within the transaction of those. A rollback or a snapshot therefore needs nothing else.
 *
 * Threads: the connection's.
 */
#ifndef DROVER_AGENT_STORE_SQLITE_OBJECT_IDS_H
#define DROVER_AGENT_STORE_SQLITE_OBJECT_IDS_H

#include "agent/store/sqlite/connection.h"

/* ERR_CORRUPT: the events are malformed. */
int object_ids_follow(struct connection *c, struct slice events, uint64_t hlc_us, struct err *e);
/* Registers OBJECT_IDS_FUNCTION and OBJECT_CHANGE_FUNCTION. */
int object_ids_register(struct connection *c, struct err *e);

#endif
