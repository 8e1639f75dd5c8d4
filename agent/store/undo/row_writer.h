/* Writes the changes of an undo to one table, and checks their foreign keys.
 *
 * Unlike a merge, it names rows as the log does, so a table needs no primary key.
 *
 * Errors: ERR_SQL if a constraint fails or the row is missing. The caller rolls back.
 * Threads: the store's.
 */
#ifndef DROVER_AGENT_STORE_UNDO_ROW_WRITER_H
#define DROVER_AGENT_STORE_UNDO_ROW_WRITER_H

#include "agent/store/merge/target.h"
#include "common/proto/undo.h"

struct row_writer;

/* A change, and the whole row before and after it (undo_cells_put), or nothing. */
struct row_write {
	struct row_writer *writer;
	struct undo_change change;
	struct buf before, after;
};

/* The target must have its links, and outlive the writer. */
int row_writer_new(struct row_writer **ret_writer, struct target *s, struct err *e);
void row_writer_free(struct row_writer *w);

/* An inserted row gets another hidden rowid if its own is in use. */
int row_write_apply(struct row_write *r, struct err *e);
/* After that has failed for a duplicate key: the same in two steps, so that others can be made in
 * between. The first deletes the old row, if any, and the second inserts the new one. */
int row_write_delete(struct row_write *r, struct err *e);
int row_write_insert(struct row_write *r, struct err *e);
/* Checks that the change has left no row without its parent. */
int row_write_check(struct row_write *r, struct err *e);

#endif
