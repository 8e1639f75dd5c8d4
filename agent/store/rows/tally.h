/* Counts the rows that a statement changes itself, not by triggers or foreign keys, for clients
 * that want MySQL's affected-row count (SQL_COUNT_CHANGED). Threads: the store's. */
#ifndef DROVER_AGENT_STORE_ROWS_TALLY_H
#define DROVER_AGENT_STORE_ROWS_TALLY_H

#include "common/proto/effects.h"

#include <sqlite3.h>

/* From the preupdate hook, but not for the shadow tables of a virtual table, whose changes SQLite
 * reports as if they were the statement's own. `same`: an UPDATE that leaves the row as it was. */
void tally_row(struct sql_effects *t, sqlite3 *db, int op, int64_t rowid, bool same);

/* `flags`: SQL_COUNT_… of the request. `inserts`: it is an INSERT or REPLACE. */
int64_t tally_changes(const struct sql_effects *t, bool inserts, uint32_t flags);

#endif
