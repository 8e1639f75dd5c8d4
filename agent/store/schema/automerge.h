/* Keeps FTS3 and FTS4 tables with the automerge option from changing rows at SQLite's commit.
 *
 * The commit comes after the log entries were written, so such changes would reach no other node.
 * SQLite 3.40 also merges at every savepoint, where the changes are captured; 3.46 merges only at
 * the commit. The store therefore does the merging itself, as part of each request.
 *
 * Both functions work on the tables in schema.fts4, and leave last_insert_rowid() unchanged.
 *
 * Threads: as the connection's.
 */
#ifndef DROVER_AGENT_STORE_SCHEMA_AUTOMERGE_H
#define DROVER_AGENT_STORE_SCHEMA_AUTOMERGE_H

#include "agent/store/schema/schema.h"

/* Does all the merging that each table's stored setting asks for. Call while rows are captured. */
int automerge_run(const struct schema *s, struct err *e);
/* Turns automerge off in the connection's memory, where a setting survives even its rollback. The
 * stored setting stays. Call after a rollback and before the commit, while rows are not captured.
 */
int automerge_suspend(const struct schema *s, struct err *e);

#endif
