/* Converts the whole rows of log records (common/proto/record.h) to the form of relation.h.
 *
 * Within a transaction, the log can have values that a MySQL column cannot hold:
 *   - A write in SQLite's dialect is converted by a later update (agent/store/schema/conform.h).
 *     Here every value is converted in that way, so the update changes nothing and is left out.
 *   - A key is moved out of its type's range and back (agent/planner/dml/update_shift.c). Such a
 *     row is *withheld*: it is reported as deleted, and as inserted once its values fit again.
 *
 * So the number of a transaction's rows depends on their being decoded.
 *
 * Threads: one.
 */
#ifndef DROVER_CONSOLE_DATA_MIGRATE_FEED_ROW_DECODER_H
#define DROVER_CONSOLE_DATA_MIGRATE_FEED_ROW_DECODER_H

#include "common/proto/record.h"
#include "console/data/migrate/changes.h"

struct row_decoder;

struct row_decoder *row_decoder_new(void); /* NULL: no memory */
void row_decoder_free(struct row_decoder *d);
/* Call it when relations may be freed. */
void row_decoder_forget(struct row_decoder *d);

/* Sets `before` and `after` for change->relation, from the iterator's current record. Both stay
 * NULL if nothing changes, or without a relation. ERR_REFUSED: the columns differ. */
int row_decoder_read(struct row_decoder *d, struct record_iter *it, const struct record *r,
		     struct source_change *change, struct err *e);
/* Ends a transaction. ERR_REFUSED: a row is still withheld. */
int row_decoder_commit(struct row_decoder *d, struct err *e);

#endif
