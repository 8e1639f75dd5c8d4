/* Replicates the counters of AUTOINCREMENT. SQLite's hook does not report changes of
 * sqlite_sequence, and an ignored insert or a client's own write changes that table without
 * changing a row of the numbered table.
 *
 * So the rows that a request may change are read before and after. It ends by sending each
 * value that differs from the one a follower computes when it inserts the same rows: the larger of
 * the old value and the largest rowid inserted.
 */
#ifndef DROVER_AGENT_STORE_ROWS_SEQUENCE_H
#define DROVER_AGENT_STORE_ROWS_SEQUENCE_H

#include "agent/store/rows/capture.h"

#define SEQUENCE_HINTS 256

struct sequence_row {
	char *table;
	int64_t value;
};

struct sequence_rows {
	struct sequence_row *rows; /* by name */
	size_t n;
};

struct sequences {
	/* The tables whose counters are in `known`, as followers have them. */
	struct statement_tables tables;
	struct sequence_rows known;
	bool used;			/* the current request may have changed counters */
	struct statement_tables nested; /* of sequences_before_nested() */
	bool undone; /* a nested write has failed, so followers get fewer rows than were inserted */
	/* Collects the tables of sequences_before(); the owner resets it. */
	struct statement_tables watched;
	uint32_t rowids[SEQUENCE_HINTS]; /* by table_hash(): where its row was last seen */
};

/* Call this when changes since the last sequences_after() were undone, or the table may have
 * changed in another way. */
void sequences_forget(struct sequences *q);
/* Whether sqlite_sequence exists. It outlasts the last table with AUTOINCREMENT. */
bool sequences_exist(struct connection *c);
/* Call before a statement that may change the counters of these tables. */
int sequences_before(struct sequences *q, struct connection *c,
		     const struct statement_tables *tables, struct err *e);
/* The same for a write inside another statement. SQLite reads the counters when that one begins and
 * stores them when it ends, so it may lower one or add its row again. sequences_after() repairs
 * both. */
int sequences_before_nested(struct sequences *q, struct connection *c,
			    const struct statement_tables *tables, struct err *e);
/* The counter when the request began, for a table of sequences_before(). */
int64_t sequences_counter(const struct sequences *q, const char *table);
/* Captures the changes of counters since sequences_before(). */
int sequences_after(struct sequences *q, struct capture *k, struct err *e);

#endif
