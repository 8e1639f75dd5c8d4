/* Decides each column of a row that an offline transaction updates or deletes.
 *
 * A column is concurrent if it has another writer's version that the transaction has not seen
 * (versions.h), whatever its value is now. If the transaction changes it too, or deletes the row,
 * the column's policy decides:
 *   - last writer wins: by their times. If the transaction wins, the overwritten row is listed as
 *     a conflict. If it loses any column, it conflicts as a whole;
 *   - add: the transaction's difference is added to the current value;
 *   - reject: it conflicts. As the table's policy, also if it changes only other columns.
 * A time column (time_columns.h) gets the later writer's value, and never conflicts.
 *
 * An update confirms a value by assigning the one that its replica had. That replaces an earlier
 * concurrent value like any other write, but yields to a later one without a conflict.
 *
 * A value that differs from what the transaction saw, with no version and no earlier conflicting
 * transaction of the same queue to explain it, is a conflict: the row may be another one.
 *
 * Threads: the store's.
 */
#ifndef DROVER_AGENT_STORE_MERGE_COLUMNS_H
#define DROVER_AGENT_STORE_MERGE_COLUMNS_H

#include "agent/store/merge/resolve.h"

struct merged_row {
	struct target *s; /* with `before`, `after`, `current` and the columns' versions */
	bool deletes;
	/* An earlier transaction of the queue changed this row and conflicted (taint.h). The
	 * replica saw that change, so its old values may differ from the current ones. */
	bool tainted;
	struct value key; /* identifies the row in the table of versions */
};

/* Sets `confirmed` in each column, after time_columns_mark(). An update that assigns all columns
 * and changes some confirms nothing: that is how an ORM saves a row. A value that RETRY CONFLICT …
 * SET replaces (corrections.h) does not count as a change here. */
void columns_mark_confirmed(struct target *s);
/* Completes `after`, records its versions, and lists what it overwrites. ERR_CONFLICT. */
int columns_merge(struct resolver *m, const struct merged_row *r, struct err *e);
/* Records the resolver's transaction as the last writer of this column (versions.h). */
int columns_stamp(struct resolver *m, const struct merged_row *r, struct value column,
		  struct err *e);

#endif
