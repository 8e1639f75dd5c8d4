/* Keeps the next leader from reusing AUTO_INCREMENT numbers that a client has been told.
 *
 * A transaction's rows reach the log only at COMMIT. So the leader logs a ceiling for each table in
 * which MySQL's transactions generate numbers (generated.h), and every node keeps it in
 * drover_meta. Counters are not affected, so one leader's numbers stay consecutive.
 *
 *   - A step is answered only when a committed ceiling covers its numbers. The ceiling is raised
 *     when half of the range is used, so normally only a leader's first such step for a table
 *     waits. A range doubles each time, up to a size that depends on the column's type.
 *   - Ceilings that a leader finds are inherited. Before it executes anything in the namespace, it
 *     raises the counters to them and deletes them, in an ordinary entry.
 *   - A leader that hands over lowers its ceilings to the numbers that it has used.
 *   - Before a schema change, the counters are raised to those numbers, so that RENAME and rebuilds
 *     carry them along. If a table's counter is lower afterwards, it was reset on purpose, and the
 *     table's range ends.
 *
 * Ranges have log entries of their own, which store_execute() makes when it gets no requests. If
 * such an entry is lost, the numbers that were used are still known, and the next one covers them.
 * A lost end of a range leaves a gap, never a duplicate.
 *
 * Threads: the store's.
 */
#ifndef DROVER_AGENT_STORE_TRANSACTION_RANGES_H
#define DROVER_AGENT_STORE_TRANSACTION_RANGES_H

#include "agent/store/transaction/transact.h"

/* For the leader, before store_execute(). Without this call a store ignores ranges. `reserves`:
 * FEATURE_ID_RANGES. */
void store_ranges_use(struct store *s, bool reserves);
/* Returns whether some namespace wants an entry for its ranges. */
bool store_ranges_are_due(const struct store *s);
/* Returns such a namespace, once; 0: there is none. */
uint64_t store_ranges_take_due(struct store *s);
/* Gives up the unused part of all ranges, which makes them due. */
void store_ranges_release(struct store *s);
/* Call when leadership is lost. */
void store_ranges_forget(struct store *s);

/* Sets *ret_inherited if no request may run before ranges_log(). */
int ranges_load(struct namespace *ns, bool *ret_inherited, struct err *e);
/* Appends an entry with all that is to be logged, if anything, and applies it. */
int ranges_log(struct namespace *ns, uint64_t now_us, struct buf *payload, struct err *e);
/* Call last for a successful step. It may clear r->settled and r->early, and set AWAITS_RANGES.
 * After ERR_NOMEM the transaction must end. */
int ranges_cover(struct transaction *t, struct store_request *r, struct err *e);
/* Before a statement that inserts: skips the numbers of transactions that were rolled back, also
 * in triggers, so that a replay finds them unused. */
int ranges_skip(struct run *run, struct statement *st, struct err *e);
/* Call these before each statement that may reset or move counters, and when a request is kept. */
int ranges_before_define(struct run *run, struct err *e);
void ranges_after_define(struct run *run, const char *online_table); /* or NULL */
/* Call when speculative entries are rolled back. */
void ranges_rewind(struct namespace *ns);
void ranges_forget(struct namespace *ns);

#endif
