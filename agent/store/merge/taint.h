/* Finds the transactions that depend on an earlier one of their queue that has conflicted.
 *
 * A transaction that has conflicted is called lost. A later one depends on it if both change the
 * same column of a row, unless the later one only adds to the value or it is a time column. It also
 * depends on it if it changes or refers to a row whose existence the lost one changed. So each lost
 * row is recorded under its primary key, once for the row and once for each updated column, and
 * under the keys that foreign keys refer to. Such a record is a taint.
 *
 * Threads: the store's.
 */
#ifndef DROVER_AGENT_STORE_MERGE_TAINT_H
#define DROVER_AGENT_STORE_MERGE_TAINT_H

#include "agent/store/merge/resolve.h"

/* Records the rows of the resolver's transaction, after it has conflicted. */
int taint_record(struct resolver *m, int64_t conflict, struct err *e);
/* Returns 1 if the change's row has a taint that it does not depend on, 0 if it has none, or
 * ERR_CONFLICT. */
int taint_check(struct resolver *m, struct target *s, enum row_operation operation, struct err *e);
/* Returns 1 if a lost transaction has updated this column of the change's row, or 0. */
int taint_has_column(struct resolver *m, const struct target *s, uint32_t column, struct err *e);

#endif
