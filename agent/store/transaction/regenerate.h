/* Makes a replayed step generate the AUTO_INCREMENT numbers of its first run (sql_request.ids).
 *
 * SQLite chooses the number after both the table's counter and its largest rowid, and has no hook
 * for that. So the step runs with the counters set back, and with the rows that have larger numbers
 * temporarily deleted (hidden). Triggers and RETURNING then see the right numbers. Afterwards the
 * counters are restored. If rows were hidden, everything is undone and the step's records are
 * applied to the real state, which checks their keys against those rows. No record lowers a
 * counter.
 *
 * The step must run again with fresh numbers if
 *   - it has generated other numbers, which might belong to somebody else;
 *   - it has failed, or its rows conflict with hidden ones, so that errors are always real ones;
 *   - a statement or trigger might have read a hidden row, as MySQL's REPLACE does;
 *   - a table has more than REGENERATE_HIDDEN_MAX newer rows, or has any and the transaction is
 *     large (large.h).
 *
 * Threads: the store's.
 */
#ifndef DROVER_AGENT_STORE_TRANSACTION_REGENERATE_H
#define DROVER_AGENT_STORE_TRANSACTION_REGENERATE_H

#include "agent/store/run/run.h"

/* Deleting so many rows occupies the writer for about a tenth of a second. */
#define REGENERATE_HIDDEN_MAX 50000

/* Like attempt_run(), for a step whose transaction has all its records applied. If it sets
 * *ret_fresh, the status is ERR_REFUSED: undo the step and use attempt_run(). */
int regenerate_run(struct run *run, bool *ret_fresh);
/* Call before each query or write of that step. ERR_REFUSED: it might read a hidden row. */
int regenerate_admit(struct run *run, const struct statement *st, struct err *e);

#endif
