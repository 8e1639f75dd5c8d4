/* Avoids equal automatic rowids when open transactions have inserted rows that SQLite does not see.
 *
 * SQLite chooses the rowid after the largest in the table. The rows of a parked transaction are not
 * in the table, so two writers would get the same rowid, and one would have to wait for the other's
 * client. So the rowids that they have used are skipped. As in other databases, the ids of
 * rolled-back transactions stay unused.
 *
 *   - An AUTOINCREMENT table's counter is raised.
 *   - A rowid that MySQL's clients cannot see is shifted in the records. The request's changes are
 *     then undone and applied from these. In a table without a primary key, the rowids of deleted
 *     rows are skipped too, since only the rowid tells a snapshot's rows from newer ones
 * (nonlocking.h).
 *   - Otherwise a placeholder row with the largest rowid is inserted, and deleted right after. This
 *     is done for statements that only insert and neither read the table nor replace rows, into
 *     tables without triggers for which such a row can be made.
 *
 * In other cases the writer waits for the lock on the row, as for any other.
 *
 * Threads: the store's.
 */
#ifndef DROVER_AGENT_STORE_TRANSACTION_RESERVE_H
#define DROVER_AGENT_STORE_TRANSACTION_RESERVE_H

#include "agent/store/run/run.h"

/* Around a request. */
void reserve_begin(struct run *run);
int reserve_settle(struct run *run, struct err *e);
/* Undoes the request's changes and applies its records. ERR_SQL: they do not fit. */
int reserve_apply_again(struct run *run, struct err *e);
/* Called by the capture for each change; may shift the rowids. */
void reserve_note(struct capture *k, struct hook_row *before, struct hook_row *after);
/* Call before a statement that may insert into AUTOINCREMENT tables. */
int reserve_numbers(struct run *run, struct statement *st, struct err *e);
/* Runs a statement that inserts into the table st->object. Otherwise like run_write_step. */
int reserve_insert(struct run *run, struct statement *st, struct err *e);

#endif
