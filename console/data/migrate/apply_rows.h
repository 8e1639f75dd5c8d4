/* The changes that the applier has read and not yet written, and their writing.
 *
 * A transaction waits here until its end. So a rollback in the log only shortens the queue, and no
 * transaction of the target waits for the source.
 *
 * Threads: one.
 */
#ifndef DROVER_CONSOLE_DATA_MIGRATE_APPLY_ROWS_H
#define DROVER_CONSOLE_DATA_MIGRATE_APPLY_ROWS_H

#include "console/data/migrate/bookmark.h"
#include "console/data/migrate/changes.h"

/* One database of the target. */
struct destination {
	const struct migration *m;
	const char *name;
	struct remote remote;
	/* The position that is stored in the database's bookmark. */
	struct applied_position stored;
	/* Equal to `stored`, or later if only transactions of other databases followed. */
	struct applied_position applied;
	uint64_t stored_ms;
	/* The session's current settings. `lax`: its sql_mode is REMOTE_LAX_MODE, which is not
	 * strict. */
	bool lax, checks_foreign_keys;
};

/* Connects and reads the bookmark. The caller closes d->remote, also after a failure. */
int destination_open(struct destination *d, const struct migration *m, size_t database,
		     struct err *e);
/* Stores d->applied. ERR_CONFLICT: another command has the right to write (claim.h). */
int destination_store(struct destination *d, struct err *e);

struct row_queue {
	struct queued_change *all;
	size_t n;
	/* The first ended_n changes belong to transactions that have ended. */
	size_t ended_n;
	struct buf text;
};

void row_queue_init(struct row_queue *q);
void row_queue_done(struct row_queue *q);
/* Queues a row, a savepoint or a commit. For a row, `part` is its number among its transaction's
 * changes to that database, from 1; it becomes applied.parts once the row is written. */
int row_queue_add(struct row_queue *q, const struct source_change *c, uint64_t part, struct err *e);
/* Undoes the open transaction back to a savepoint, or without a name all that is queued of it.
 * false: the queue has no such savepoint. */
bool row_queue_roll_back(struct row_queue *q, struct slice savepoint);
void row_queue_forget_savepoints(struct row_queue *q);
/* Commits the first n changes, at least `ended_n`, removes them, and adds their rows to *rows.
 * After ERR_REFUSED, the transactions before the one that it names are committed. */
int row_queue_write(struct row_queue *q, size_t n, struct destination *all, uint64_t *rows,
		    struct err *e);

#endif
