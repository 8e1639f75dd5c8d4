/* Lets a batch wait for the rows that its foreign keys refer to.
 *
 * The database checks every foreign key of every row, always. All workers fill their tables in the
 * order of data_table.rank, so the batch that comes first among those that wait can always be
 * written. Workers learn of each other's rows only by asking the database, which needs no
 * coordinator and survives restarts.
 *
 * Threads: every member of the crew that fills may call these at once. */
#ifndef DROVER_CONSOLE_TESTING_LOAD_RUN_FILL_PARENTS_H
#define DROVER_CONSOLE_TESTING_LOAD_RUN_FILL_PARENTS_H

#include "console/testing/load/run/crew.h"
#include "console/testing/load/run/progress.h"

/* Shared by the members. Initialize the first three, and zero the rest. */
struct fill_parents {
	struct run_progress *progress;
	uint64_t started_ms;  /* of this worker, by the wall clock */
	pthread_mutex_t lock; /* protects all below */
	uint64_t rows;	      /* in all tables, when they were last counted */
	uint64_t counted_ms, grown_ms;
};

/* Of one batch. */
struct fill_wait {
	const struct progress_batch *batch;
	const struct data_table *table;
	unsigned rejections; /* by a foreign key */
	struct err why;	     /* of the last one */
	uint64_t since_ms;   /* 0 at first */
};

/* Returns when the batch is worth sending: before its first attempt, or after a rejection.
 * ERR_REFUSED: the rows will not come, because no other worker can write them, one has failed, or
 * no table has grown for half of worker_options.patience_ms. ERR_CLOSED: the crew stops. */
int fill_parents_wait(struct fill_parents *p, struct crew_member *m, struct fill_wait *w,
		      struct err *e);

#endif
