/* system.conflicts, as a virtual table over conflict_lines.h.
 *
 * Its order is namespace, id, line. Conditions on the namespace and the id narrow what is read;
 * SQLite checks all conditions as the lines pass.
 *
 * Threads: a worker of the pool.
 */
#ifndef DROVER_AGENT_REQUEST_OFFLINE_CONFLICT_TABLE_H
#define DROVER_AGENT_REQUEST_OFFLINE_CONFLICT_TABLE_H

#include "agent/request/base/service.h"

#include <sqlite3.h>

/* Returns SQLite's code. `who` is borrowed until the database is closed. */
int conflict_table_define(sqlite3 *db, struct service *svc, const struct system_asker *who);

#endif
