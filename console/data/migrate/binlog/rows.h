/* Decodes the rows of a row event, one at a time, into the form of relation.h. Generated columns
 * are NULL. An image that lacks any other column is ERR_REFUSED.
 *
 * Threads: one.
 */
#ifndef DROVER_CONSOLE_DATA_MIGRATE_BINLOG_ROWS_H
#define DROVER_CONSOLE_DATA_MIGRATE_BINLOG_ROWS_H

#include "console/data/migrate/binlog/charset.h"
#include "console/data/migrate/binlog/table.h"
#include "console/data/migrate/changes.h"

struct binlog_image {
	struct slice present; /* a bit for each column; p == NULL: the event has no such image */
	struct slice values[BINLOG_COLUMNS_MAX];
	struct buf text; /* of the values that are not in the event as they are */
};

struct binlog_rows {
	struct rd unread; /* empty after the last row */
	/* Private: */
	struct binlog_charsets *charsets;
	bool partial_json;
	struct binlog_image before, after;
	struct buf inflated_event, inflated_value;
};

/* *r must be all zero. */
void binlog_rows_init(struct binlog_rows *r, struct binlog_charsets *charsets);
void binlog_rows_done(struct binlog_rows *r);

bool binlog_is_row_event(unsigned type);
/* The event's body is after its table and flags. It must stay valid while rows are read. */
int binlog_rows_begin(struct binlog_rows *r, const struct binlog_table *t, struct binlog_event *v,
		      struct err *e);
/* Sets the change's `relation`, `before` and `after`. Without a relation, all values are NULL. */
int binlog_rows_next(struct binlog_rows *r, const struct binlog_table *t,
		     struct source_change *change, struct err *e);

#endif
