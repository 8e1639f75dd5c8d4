/* Lets FOR UPDATE on a row keep others from giving it children, as InnoDB does.
 *
 * A new child knows only the value of its parent's key, not the row. It shares the lock
 * write_set_children_of() that value, and FOR UPDATE takes it exclusively for each key of the row.
 * A key with generated columns or expressions is not covered.
 *
 * Threads: the store's, or the one that runs an offloaded write.
 */
#ifndef DROVER_AGENT_STORE_TRANSACTION_PARENTS_H
#define DROVER_AGENT_STORE_TRANSACTION_PARENTS_H

#include "agent/store/schema/relations.h"

/* Finds a table by its table_hash(). *ret_table is NULL unless a foreign key refers to it. */
int parents_table(struct schema *s, uint64_t table, struct schema_table **ret_table, struct err *e);

/* Reads a row of such a table, and calls take() with the name of each of those locks. The row's
 * rowid or primary key is in the columns of `finder` from `column` on, or `rowid` if that is
 * NULL. */
struct parent_row {
	struct schema_table *table;
	sqlite3_stmt *finder;
	int column;
	int64_t rowid;
};
typedef void parents_take(void *ctx, uint64_t table, uint64_t name);
int parents_each_lock(struct connection *c, const struct parent_row *row, parents_take *take,
		      void *ctx, struct err *e);

#endif
