/* Brings the tables of a worker's part into a state in which they can be filled.
 *
 * What is there already must not be lost, and an earlier run's rows must not be taken for this
 * one's. But several workers may share a table, and then the rows of the others are no reason to
 * refuse. So:
 *
 *   - While all wait for the coordinator nobody writes, so every worker looks whether the table has
 *     rows. The worker that owns the table's first row drops and creates it.
 *   - Without a coordinator, only a worker that owns the whole table does so. A worker that shares
 *     a table looks for the first row of its own part.
 *
 * Tables that foreign keys connect are replaced and created together, by worker 1. An application's
 * tables are emptied rather than dropped (introspect.h).
 *
 * Rows that were there before a run that appends are never changed. The mixed phase updates rows by
 * their generated keys, whoever wrote them, so it is refused for such tables unless
 * `update_existing` is set. That also holds when an interrupted run is resumed with other flags.
 */
#ifndef DROVER_CONSOLE_TESTING_LOAD_RUN_PREPARE_H
#define DROVER_CONSOLE_TESTING_LOAD_RUN_PREPARE_H

#include "console/testing/load/run/progress.h"
#include "console/testing/load/run/session.h"
#include "console/testing/load/run/worker.h"

/* For `drover load run`, before it starts any worker: tells at once, and once, that the server does
 * not answer or that tables have rows. Changes nothing. appends: the error is worded for
 * --append with --duration. */
int prepare_look(const struct source_kind *kind, const struct connect_options *source,
		 const struct data_schema *s, const uint32_t *tables, uint32_t tables_n,
		 bool appends, struct err *e);
/* Likewise, for --replace: prints a notice if tables will keep their definitions. What goes wrong
 * is left to the workers to report. */
void prepare_announce(struct source *source, const struct data_schema *s, const uint32_t *tables,
		      uint32_t tables_n, FILE *out);

struct prepare {
	const struct worker_options *options;
	struct session *session;
	struct run_progress *progress;
	const struct deal_range *ranges; /* table: index in the schema */
	size_t ranges_n;
	/* Set for ranges that were written by an earlier process and are not there any more. */
	bool *lost;
};

/* Before the workers begin together. ERR_EXISTS: tables have rows; the text says which, and what to
 * do. Nothing was changed then. */
int prepare_tables(const struct prepare *p, struct err *e);
/* Afterwards: makes the tables that another worker may not have made yet. */
int prepare_rest(const struct prepare *p, struct err *e);

#endif
