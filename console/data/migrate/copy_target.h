/* Writes a copy into the target, and continues after a failover or a lost connection.
 *
 * Every INSERT depends on the *fence*, a table whose name belongs to this run. A later run drops it
 * first, so no delayed statement can add rows to that run's tables.
 *
 * A batch of rows is a transaction that also raises a counter in the fence. The counter shows
 * whether a batch has committed, and whether a crashed server has lost earlier ones.
 *
 * The cluster is much faster with several single statements at a time. So if the key of its first
 * row can show whether a batch has committed, it is first tried that way, in a *lane*.
 *
 * After an error, the target can only be closed. Threads: one.
 */
#ifndef DROVER_CONSOLE_DATA_MIGRATE_COPY_TARGET_H
#define DROVER_CONSOLE_DATA_MIGRATE_COPY_TARGET_H

#include "console/data/migrate/dictionary.h"
#include "console/data/migrate/relation.h"

#define COPY_LANES 3

struct copy_batch {
	struct buf sql;
	/* SQL condition that finds the first row; empty: the batch cannot use a lane. */
	struct buf first_key;
	uint64_t rows;
	bool lax;
	/* A lane failed while sending the batch, which may have committed anyway. */
	bool uncertain;
};

struct copy_lane {
	struct remote remote;
	/* The batch in flight; it has no rows if the lane is idle. */
	struct copy_batch batch;
};

struct copy_target {
	const struct migration *m;
	bool fragile; /* a table has no transactions, so a failure may have lost rows */
	void (*waiting)(void *ctx); /* is called every so often during a long wait */
	void *ctx;

	/* Private; all zero at first: */
	struct remote remote;
	size_t database;
	char fence[REMOTE_NAME_SIZE];
	uint64_t counters[MIGRATION_DATABASES_MAX];
	const struct relation *table;
	/* The batches being filled; [1] takes the rows that need REMOTE_LAX_MODE (`lax`), [0] the
	 * others. */
	struct copy_batch filling[2];
	struct copy_lane lanes[COPY_LANES];
	size_t next_lane;
};

/* Empties the databases, and creates their fences. */
int copy_target_open(struct copy_target *t, struct err *e);
void copy_target_close(struct copy_target *t);

/* Chooses the database for the calls below. */
void copy_target_use(struct copy_target *t, size_t database);
int copy_target_collate(struct copy_target *t, const char *collation, struct err *e);
int copy_target_create(struct copy_target *t, const struct stored_object *o, struct err *e);
/* Runs an ALTER TABLE that adds keys with names. */
int copy_target_add_keys(struct copy_target *t, const struct buf *sql, struct err *e);

/* The rows of a table end with a flush. ERR_LIMIT: the row does not fit into a packet. */
int copy_target_add_row(struct copy_target *t, const struct relation *table,
			const struct slice *row, struct err *e);
int copy_target_flush(struct copy_target *t, struct err *e);

/* Checks that no batch and none of these objects is missing, and drops the fence. */
int copy_target_finish(struct copy_target *t, const struct stored_objects *objects, struct err *e);

#endif
