/* Reads and updates rows of a worker's part at random.
 *
 * Which rows: with `hot_keys` N, N rows spread evenly over the worker's part get MIX_HOT_SHARE of
 * all operations. The others go to all rows alike.
 *
 * An update writes the row's next version. A hot row is updated by all callers, so that they get in
 * each other's way as requests to a popular row do. Any other row is updated by one caller only.
 * What each row must hold afterwards is therefore known: exactly, or for hot rows within the
 * versions that were under way last. It is kept in a file for `drover load verify` (mix_ledger).
 */
#ifndef DROVER_CONSOLE_TESTING_LOAD_RUN_MIX_H
#define DROVER_CONSOLE_TESTING_LOAD_RUN_MIX_H

#include "console/testing/load/versions.h"
#include "console/testing/load/run/join.h"
#include "console/testing/load/run/partial.h"
#include "console/testing/load/run/worker.h"

#define MIX_HOT_SHARE 0.8
/* Names of the two kinds of operation in results. */
#define MIX_READ "read"
#define MIX_UPDATE "update"

struct mix {
	const struct worker_options *options;
	struct join *join;		 /* NULL: no coordinator */
	const struct deal_range *ranges; /* table: index in the schema */
	size_t ranges_n;
	const char *ledger; /* path of the file */
	struct partial *partial;
};

/* Before anything is written: an earlier run's ledger must be about the same rows, if there is one
 * that still counts. ERR_INVALID: it is not; the text says what to do. */
int mix_check(const struct mix *m, struct err *e);

/* Resets a range's rows to version 0 in the ledger, because they were lost and are refilled. */
int mix_forget(const struct mix *m, size_t range, struct err *e);

/* Returns when the duration is over, or at the first failure that repeating does not help. Adds to
 * r->mixed and the errors of r. ERR_NOT_FOUND: rows were missing, although they had been written.
 */
int mix_run(const struct mix *m, struct result *r, struct err *e);

/* A ledger opened again, to look rows up. */
struct mix_ledger;

/* ERR_INVALID: it is of another seed, or of tables that the schema does not have. */
int mix_ledger_open(struct mix_ledger **ret_ledger, const char *path, const struct data_schema *s,
		    uint64_t seed, struct err *e);
void mix_ledger_free(struct mix_ledger *l);
/* Which versions a row may hold; false: the file knows nothing of this row. */
bool mix_ledger_span(const struct mix_ledger *l, uint32_t table, uint64_t row,
		     struct versions_span *ret_span);

#endif
