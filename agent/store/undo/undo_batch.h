/* Makes as many changes of an undo batch (common/proto/undo.h) as the constraints allow.
 *
 * As in a merge, the triggers of users and the actions of foreign keys are off, and the rules of
 * MySQL tables run. Each change is first tried alone, several times, since another one may make way
 * for it. The rest is tried together, for rows that refer to each other or exchange unique values.
 *
 * Invariants:
 *   - A change is either made completely, or listed in the result.
 *   - The changes that are made leave no new violation of a constraint.
 *   - Their rows, keys and parents stay locked until the transaction ends. Meanwhile the client
 *     checks in the log that they are the rows that it meant.
 *   - A namespace has one open batch at a time.
 *
 * The store trusts a batch, and runs it only if store_request.may_undo is set.
 *
 * Threads: the store's.
 */
#ifndef DROVER_AGENT_STORE_UNDO_UNDO_BATCH_H
#define DROVER_AGENT_STORE_UNDO_UNDO_BATCH_H

#include "agent/store/run/run.h"

int undo_batch_run(struct run *run, const struct sql_statement *q, struct err *e);

#endif
