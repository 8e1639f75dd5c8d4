/* Fills a worker's part of the tables.
 *
 * All connections take batches of the same list, parents first (fill_parents.h) and in the order of
 * the rows. Each row is there exactly once at the end, whatever happened to connections in between:
 * a batch that may have been written is sent again as one whose rows may be there
 * (source_batch.again).
 *
 * Memory: one batch at most for each connection, in the source; nothing that grows with the rows.
 */
#ifndef DROVER_CONSOLE_TESTING_LOAD_RUN_FILL_H
#define DROVER_CONSOLE_TESTING_LOAD_RUN_FILL_H

#include "console/testing/load/run/join.h"
#include "console/testing/load/run/partial.h"
#include "console/testing/load/run/progress.h"
#include "console/testing/load/run/worker.h"

struct fill_phase {
	const struct worker_options *options;
	struct join *join;		 /* NULL: no coordinator */
	const struct deal_range *ranges; /* table: index in the schema */
	size_t ranges_n;
	struct run_progress *progress;
	struct partial *partial; /* notes what is measured; NULL: nothing does */
};

/* Returns when all rows are written, or at the first failure that repeating does not help. Adds to
 * r->populate and the errors of r. */
int fill_run(const struct fill_phase *f, struct result *r, struct err *e);

#endif
