/* The SET clauses of RETRY CONFLICT, which replace values while the resolver takes the changes.
 *
 * A correction is one such clause: a column, a value, and optionally the lines of the conflict (one
 * for each changed row) that it is for. It applies to the inserts and updates in those lines whose
 * table has the column, and to later changes of the row that the first of them changes. These
 * changes must be of one table, and unless lines are given, of one row. Afterwards the column has
 * the value, whatever its policy. NULL for a dropped column leaves its values out.
 *
 * If the value identifies the row, the transaction's other changes follow it: those of the row
 * itself, and of rows that refer to it by foreign keys with equal values. An update that has not
 * changed its key goes to the row with the corrected key, and so does a delete if no insert or
 * update has the column.
 *
 * Threads: the store's.
 */
#ifndef DROVER_AGENT_STORE_MERGE_CORRECTIONS_H
#define DROVER_AGENT_STORE_MERGE_CORRECTIONS_H

#include "agent/store/merge/resolve.h"

/* Sets m->corrections (common/proto/correction.h); free them also after a failure.
 * ERR_SQL: one applies to nothing or is ambiguous, or its value does not fit. */
int corrections_prepare(struct resolver *m, struct slice encoded, struct err *e);
void corrections_free(struct corrections *all);

/* target_take() for the change at m->at, with the corrected values. */
int corrections_take(struct resolver *m, struct target *s, const struct row_change *change,
		     struct err *e);

#endif
