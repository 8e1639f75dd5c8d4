/* Replicates the counters of AUTOINCREMENT. SQLite's hook does not report changes of
 * sqlite_sequence, and an ignored insert or a client's own write changes that table without
 * changing a row of the numbered table.
 *
 * So the table is read before and after. A request that may have changed it ends by sending each
 * value that differs from the one a follower computes when it inserts the same rows: the larger of
 * the old value and the largest rowid inserted.
 */
#ifndef DROVER_AGENT_STORE_ROWS_SEQUENCE_H
#define DROVER_AGENT_STORE_ROWS_SEQUENCE_H

#include "agent/store/rows/capture.h"

struct sequence_row {
	char *table;
	int64_t value;
};

struct sequences {
	bool known;		   /* rows match what followers have */
	bool used;		   /* the current request may have changed some */
	struct sequence_row *rows; /* by name */
	size_t rows_n;
	sqlite3_stmt *read; /* of the connection; made when it is first needed */
};

void sequences_done(struct sequences *q); /* before the connection is closed */
/* Call this when changes since the last sequences_after() were undone, or the table may have
 * changed in another way. */
void sequences_forget(struct sequences *q);
/* Call before a statement that may change the table. */
int sequences_before(struct sequences *q, struct connection *c, struct err *e);
/* Sends the changes since then. */
int sequences_after(struct sequences *q, struct capture *k, struct err *e);

#endif
