/* Writes the images of whole rows (common/proto/record.h), with the values that a SELECT would
 * return. The preupdate hook differs from that in three ways:
 *   - A row from before ADD COLUMN lacks the column, and gets its default.
 *   - A REAL without a fraction is stored as an integer, and may be reported as one.
 *   - An old integer may be reported as a real (`mistyped` in schema.h). The row is then read
 * again.
 *
 * VIRTUAL generated columns are not stored, so the hook does not have them, and they are left out.
 *
 * If the buffer overflows, that is sticky as in buf.h. Other failures are returned, and the
 * statement must then be undone.
 *
 * Threads: the connection's, inside the preupdate hook.
 */
#ifndef DROVER_AGENT_STORE_ROWS_ROW_IMAGE_H
#define DROVER_AGENT_STORE_ROWS_ROW_IMAGE_H

#include "agent/store/schema/schema.h"
#include "agent/store/sqlite/connection.h"

/* Converts a value from the hook that the row does not lack. */
struct value row_image_value(const struct schema_column *column, sqlite3_value *v);
/* Appends the row that is being updated or deleted: the columns in `mask`, or with NULL all. */
int row_image_old(struct buf *b, struct connection *c, struct schema_table *t, int64_t rowid,
		  const uint8_t *mask, struct err *e);
/* Appends the new row of SQLITE_INSERT or SQLITE_UPDATE, from column `first` on. */
int row_image_new(struct buf *b, struct connection *c, struct schema_table *t, int op,
		  uint32_t first, struct err *e);

/* The table's own statement that selects all columns of a row by its rowid or primary key. Reset it
 * after use. */
int row_image_reader(struct connection *c, struct schema_table *t, sqlite3_stmt **ret_stmt,
		     struct err *e);

#endif
