/* Inserts many rows with one statement, which reads them from a virtual table.
 *
 * Within a statement SQLite keeps its position in the B-tree, so a row that follows the previous
 * one is appended without a search from the root. Any other order is correct too, only slower.
 *
 * Threads: the connection's.
 */
#ifndef DROVER_AGENT_STORE_ONLINE_APPEND_H
#define DROVER_AGENT_STORE_ONLINE_APPEND_H

#include "agent/store/sqlite/connection.h"

struct row_source {
	/* Returns 1 and a row, which is valid until the next call; 0 at the end; or an error. */
	int (*next)(const struct row_source *s, struct value *ret_row, struct err *e);
	void *ctx;
	sqlite3_stmt *select;
	uint32_t values_n;
};

/* The rows of a query on `c`. The statement is borrowed. */
struct row_source append_source_of(struct connection *c, sqlite3_stmt *select);

/* Inserts the rows, and counts them in *count. The target, a result of sqlite3_mprintf(), is a
 * table with an optional list of columns. Returns 1 at the end of the source, or 0 once the
 * monotonic time until_us has passed; the next call then continues. After an error, some rows stay
 * inserted. */
int append_rows(struct connection *c, char *take_target, const struct row_source *source,
		uint64_t until_us, uint64_t *count, struct err *e);

#endif
