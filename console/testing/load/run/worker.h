/* One worker of a load test: fills its part of the tables, then reads and updates rows at random.
 *
 *   1. Looks at its environment and at the source. What cannot be stored is refused now.
 *   2. Gets its part of the rows (deal.h). A table is made by the worker that has its first row.
 *   3. Fills: `concurrency` connections write batches (fill.h).
 *   4. Reads and updates rows of its part for some time (mix.h), or runs a workload file
 *      (workload_mix.h), if asked to.
 *   5. Writes its result (result.h).
 *
 * It keeps account beside the result: worker-1.progress says which batches are written
 * (progress.h), worker-1.ledger which version each row holds (console/testing/load/versions.h). A
 * worker that was killed goes on from there when it is started again. Memory does not grow with the
 * number of rows.
 *
 * Threads: call it from one. It starts its own and has ended them when it returns.
 */
#ifndef DROVER_CONSOLE_TESTING_LOAD_RUN_WORKER_H
#define DROVER_CONSOLE_TESTING_LOAD_RUN_WORKER_H

#include "console/testing/load/run/deal.h"
#include "console/testing/load/result/result.h"
#include "console/testing/load/result/stages.h"
#include "console/testing/load/drivers/source.h"

#include <stdio.h>

#define WORKER_CONCURRENCY_MAX 1000

/* What to do if tables have rows already. */
enum worker_tables {
	TABLES_NEW,	/* refuse */
	TABLES_REPLACE, /* drop them */
	TABLES_APPEND,	/* write the rows that are missing */
};

struct sql_workload;

struct worker_mix {
	uint64_t duration_ms;		     /* 0: no reading and updating */
	uint64_t warm_up_ms;		     /* comes before it, and is not counted */
	double rate;			     /* operations a second of this worker; 0: no limit */
	double read_ratio;		     /* 0..1 */
	uint32_t hot_keys;		     /* rows that get MIX_HOT_SHARE of the operations */
	struct stages_plan stages;	     /* in place of `rate` */
	const struct sql_workload *workload; /* in place of reads and updates; may be NULL */
};

struct worker_options {
	uint32_t worker; /* 1 to `workers` */
	uint32_t workers;
	const struct data_schema *schema;
	const uint32_t *tables; /* indices of those to be filled */
	uint32_t tables_n;
	uint64_t rows_n; /* row count of tables for which the schema sets none */
	uint64_t seed;
	const struct source_kind *kind;
	struct connect_options source;
	enum worker_tables existing;
	bool update_existing; /* the mixed phase may overwrite rows that TABLES_APPEND found */
	uint32_t batch;
	uint32_t concurrency;
	struct worker_mix mix;
	uint64_t interval_ms;
	uint64_t patience_ms;	 /* without any success for so long, a caller gives up */
	const char *metrics;	 /* path of the result; the other files' names follow from it */
	const char *coordinator; /* host:port; NULL: begins alone */
	const struct result_setting *settings; /* for the result; at most RESULT_SETTINGS_MAX */
	size_t settings_n;
	FILE *log;
	bool (*stopped)(void); /* polled, like cli_interrupted; true stops the worker */
};

/* Returns the result also after a failure, if the worker had begun; *ret_result is NULL otherwise.
 * Errors: those of the source; ERR_EXISTS: tables have rows already, the text says which and what
 * to do; ERR_CLOSED: `stopped` returned true. */
int worker_run(const struct worker_options *o, struct result **ret_result, struct err *e);

/* Path of a file beside the result: "results/worker-1.json" and "ledger" give
 * "results/worker-1.ledger". ERR_INVALID: it is too long. */
int worker_file(const char *metrics, const char *extension, char *ret_path, size_t size,
		struct err *e);

#endif
