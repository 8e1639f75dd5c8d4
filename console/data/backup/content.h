/* Counts the rows of tables and adds up their hashes regardless of order, in a file and in a
 * cluster. Equal sums mean equal rows.
 *
 * Threads: one.
 */
#ifndef DROVER_CONSOLE_DATA_BACKUP_CONTENT_H
#define DROVER_CONSOLE_DATA_BACKUP_CONTENT_H

#include "common/client.h"
#include "console/data/backup/layout.h"

struct content {
	uint64_t rows;
	uint64_t bytes;	    /* encoded size of the values */
	uint64_t low, high; /* sum of the rows' XXH3-128 hashes, each half summed separately */
};

/* Adds one row, given as its encoded values (common/proto/value.h) one after the other. */
void content_add(struct content *c, struct slice row);
bool content_eq(const struct content *a, const struct content *b);

/* Reads a table of a namespace page by page. `interrupted` may be NULL; ERR_CLOSED: it returned
 * true. */
int content_of_cluster(struct client *c, const char *namespace, const struct layout_table *t,
		       bool (*interrupted)(void), struct content *ret_content, struct err *e);

/* Passes each row to `take` in key order. A non-zero result of `take` stops the reading and is
 * returned. */
typedef int content_take(void *ctx, struct slice row, struct err *e);
int content_each(struct client *c, const char *namespace, const struct layout_table *t,
		 bool (*interrupted)(void), content_take *take, void *ctx, struct err *e);

/* The query for a page of a table: "SELECT … WHERE key > ? ORDER BY key LIMIT n". The first page
 * has no WHERE. */
void content_page_sql(const struct layout_table *t, bool first, uint64_t limit, struct buf *b);

#endif
