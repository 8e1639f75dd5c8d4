/* The results of all workers of a load test as one.
 *
 * Rows, requests and latencies are added up. The wall clock is that of the worker that took
 * longest, and the throughput of all is their sum divided by it. A worker counts once, however
 * often it was restarted. One that should be there and is not, or that failed, makes the whole test
 * a failure.
 *
 * Threads: one at a time.
 */
#ifndef DROVER_CONSOLE_TESTING_LOAD_RESULT_AGGREGATE_H
#define DROVER_CONSOLE_TESTING_LOAD_RESULT_AGGREGATE_H

#include "console/testing/load/result/result.h"

#define AGGREGATE_WORKERS_MAX 256

enum aggregate_state {
	WORKER_AWAITED, /* has not reported anything yet */
	WORKER_RUNNING,
	WORKER_DONE,
	WORKER_FAILED,
	WORKER_MISSING,
};

struct aggregate_worker {
	char name[64];
	enum aggregate_state state;
	char why[ERR_TEXT_MAX]; /* if failed or missing */
	struct result *result;	/* NULL: there is none */
};

struct aggregate {
	struct aggregate_worker *workers; /* by number: worker-2 before worker-10 */
	size_t workers_n;
	struct result_phase populate, mixed; /* of all; duration_ms is the longest */
	struct result_error errors[RESULT_ERRORS_MAX];
	size_t errors_n;
	uint64_t started_ms, completed_ms; /* of the first and of the last; 0: unknown */
};

/* Makes one result of those that the workers have now. Call it again after a change. */
void aggregate_add_up(struct aggregate *a);
struct aggregate *aggregate_new(void); /* NULL: no memory */
void aggregate_free(struct aggregate *a);

/* Finds a worker by its name, or adds it in its place. NULL: there are too many, or no memory. */
struct aggregate_worker *aggregate_worker(struct aggregate *a, const char *name);
/* Puts a worker's result there, instead of an older one of the same worker. */
int aggregate_put(struct aggregate *a, struct result *take_result, struct err *e);

/* Reads every worker-*.json of a directory, or one file that aggregate_json has written. Files that
 * cannot be read become failed workers. `workers_n` workers must be there; 0: as many as the
 * directory's run.json says, or else as there are. ERR_NOT_FOUND: there are no results. */
int aggregate_read(struct aggregate **ret_aggregate, const char *path, uint32_t workers_n,
		   struct err *e);

/* Every worker has ended well. */
bool aggregate_succeeded(const struct aggregate *a);
/* A worker's final result, for the server and the settings. NULL: there is none yet. */
const struct result *aggregate_any_result(const struct aggregate *a);
/* Nothing at all was done. */
bool aggregate_is_empty(const struct aggregate *a);
/* "worker-2, worker-4 missing; worker-3 failed: …"; "" if all are well. */
void aggregate_troubles(const struct aggregate *a, char *ret_text, size_t size);

/* "worker-12" and 12; 0: it is not such a name. */
uint32_t worker_number(const char *name);

#endif
