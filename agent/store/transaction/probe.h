/* Finds out whether a statement has to wait for rows that other transactions have not committed.
 *
 * Their records are applied under a savepoint, the statement or its finders run, and everything is
 * rolled back. If that has touched a row or key which they hold, the statement waits.
 *
 * At most PROBE_RECORDS_MAX records are applied; larger transactions are left out. A statement that
 * misses their rows is simply ordered before them, and its guards catch the rows at COMMIT.
 *
 * Threads: the store's.
 */
#ifndef DROVER_AGENT_STORE_TRANSACTION_PROBE_H
#define DROVER_AGENT_STORE_TRANSACTION_PROBE_H

#include "agent/store/footprint/footprint.h"
#include "agent/store/transaction/transact.h"

#define PROBE_RECORDS_MAX 2000

/* Calls look() with the uncommitted rows in place, if some may match the finders. Returns its
 * result, or an error of the connection. */
typedef int probe_look(void *ctx, struct err *e);
int probe_finders(struct run *run, const struct footprint *f, struct rd params, probe_look *look,
		  void *ctx, struct err *e);
/* For a write that has failed or skipped rows: perhaps the duplicate is being deleted, or the
 * parent inserted. Returns as claims_admit(). */
int probe_write(struct run *run, struct statement *st, struct err *e);

#endif
