/* Keeps the permanent ids of a namespace's tables and columns (common/proto/object_id.h).
 *
 * Each is a row of drover_meta with four values: a hash of the name (object_key), the id, the id of
 * a column's table, and -3, which marks this kind of row. A row that describes an ALTER TABLE has
 * the encoded change in place of the id, and is marked -4. Every node derives these rows from the
 * log's table events, in the transaction that applies the events. A rollback or a snapshot
 * therefore needs nothing else.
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
