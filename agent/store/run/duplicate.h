/* Reports which value a UNIQUE constraint refused, for clients that want to know
 * (SQL_COUNT_CHANGED).
 *
 * SQLite names the columns only. So the statement runs once more, now replacing the conflicting
 * rows: the row that replaces the first deleted one has the value. All of this is undone. It costs
 * as much as the statement itself, and nothing if no constraint fails.
 *
 * Threads: the store's. */
#ifndef DROVER_AGENT_STORE_RUN_DUPLICATE_H
#define DROVER_AGENT_STORE_RUN_DUPLICATE_H

#include "agent/store/run/run.h"

/* If *e has REASON_DUPLICATE, sets its value to those of the key's columns, separated by "-". *e
 * stays as it is if they cannot be found. The statement has failed in the request's savepoint. */
void duplicate_tell(struct run *run, struct statement *st, struct err *e);

#endif
