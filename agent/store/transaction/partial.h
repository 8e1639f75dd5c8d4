/* Runs a step without applying all of its transaction's records first.
 *
 * When transactions take turns on the writer, applying everything for every step costs time in the
 * square of their length. But a statement needs only the records of the tables that it reads, and
 * usually none if it inserts rows or finds one by a unique key. So the step begins with none of the
 * records applied, and the statement adds what it needs.
 *
 * The result counts only if the statement has touched no row or key that the missing records
 * concern; the transaction's locks show that. Otherwise, and after any SQL error, run.needs_all is
 * set: undo the step and run it again with all records.
 *
 * Threads: the store's.
 */
#ifndef DROVER_AGENT_STORE_TRANSACTION_PARTIAL_H
#define DROVER_AGENT_STORE_TRANSACTION_PARTIAL_H

#include "agent/store/footprint/footprint.h"
#include "agent/store/transaction/transact.h"

/* Above this, even skipping the records of other tables takes too long for every step. */
#define PARTIAL_RECORDS_MAX 1000

bool partial_is_worthwhile(const struct transaction *t);
/* Returns the tables whose records are needed to use `tables`: these and their possible parents, or
 * none if the transaction has not changed them. Sets are as in table_bit(). */
uint64_t partial_with_parents(const struct transaction *t, uint64_t tables);

/* Around each statement of a step; `exact`: its write set lists all that it depends on. Both may
 * set run.needs_all, and then return an error. */
int partial_before(struct run *run, const struct statement *st, struct err *e);
int partial_after(struct run *run, const struct statement *st, int status, bool exact,
		  struct err *e);

/* For a statement that needs all records: fails and sets run.needs_all if some are missing. */
int partial_refuse(struct run *run, struct err *e);

/* Call when a step's write set is about to be locked. */
void partial_note(struct transaction *t, const struct write_set *set, uint64_t records);

#endif
