/* What a worker of a load test reports at the end, and its form as JSON: results/worker-1.json.
 *
 * A load test has two phases. First the tables are filled ("populate"), then rows are read and
 * updated at random ("mixed"); either may be missing. Each phase has its counts, a histogram of
 * latencies and a series of intervals. Results of several workers can be added, because histograms
 * are reported whole.
 *
 * Latencies are measured from the planned start of an operation, so that a stalled server does not
 * hide its stall.
 */
#ifndef DROVER_CONSOLE_LOAD_RUN_RESULT_H
#define DROVER_CONSOLE_LOAD_RUN_RESULT_H

#include "common/err.h"
#include "common/hist.h"

#include <jansson.h>
#include <stdbool.h>

#define RESULT_ERRORS_MAX 16
#define RESULT_INTERVALS_MAX 600 /* beyond, two neighbours become one */

struct result_counts {
	uint64_t rows; /* written */
	uint64_t batches;
	uint64_t bytes;
	uint64_t ops; /* answered requests: a batch, a read or an update */
	uint64_t reads, updates;
	uint64_t errors;      /* requests that the server refused or lost, all attempts */
	uint64_t retries;     /* how many of these were sent again */
	uint64_t not_started; /* planned by --rate, but all callers were busy */
};

struct result_interval {
	uint32_t at_ms; /* its end, since the beginning of the phase */
	struct result_counts counts;
	uint32_t p50_us, p99_us, max_us;
};

struct result_error {
	char code[32]; /* "CONFLICT" */
	uint64_t count;
	char text[ERR_TEXT_MAX]; /* of the newest one */
};

struct result_phase {
	bool present;
	uint64_t duration_ms;
	struct result_counts counts;
	struct hist latency; /* microseconds */
	struct result_interval *intervals;
	size_t intervals_n;
};

struct result_table {
	char name[64];
	uint64_t rows; /* written by this worker, also before a restart */
};

struct result_environment {
	uint32_t cpu_cores;
	uint64_t memory_mb;
	bool tmpfs; /* the results or data folder is one */
	uint64_t tmpfs_size_mb;
	double cpu_limit; /* cores; 0: none */
	uint64_t memory_limit_mb;
	char warning[256]; /* less than was asked for; "" */
};

/* Outcome of comparing the data with what must be there. */
struct result_verification {
	bool present;
	uint64_t expected, found, missing, differing, additional;
	char examples[10][256]; /* "users: row 17 (id 18) is missing" */
	uint32_t examples_n;
};

struct result {
	char worker[64]; /* "worker-1" */
	char host[256];
	char source[32];     /* "postgresql" */
	char server[128];    /* product and version */
	uint64_t started_ms; /* since 1970 */
	uint64_t completed_ms;
	bool success;
	struct result_environment environment;
	struct result_table *tables;
	size_t tables_n;
	struct result_phase populate, mixed;
	struct result_error errors[RESULT_ERRORS_MAX]; /* the most frequent first */
	size_t errors_n;
	struct result_verification verification;
};

/* NULL: no memory. */
json_t *result_json(const struct result *r);
/* ERR_INVALID: the text names the key that is missing or wrong. */
int result_from_json(struct result **ret_result, const json_t *json, struct err *e);

/* Writes it whole or not at all: a reader never sees half a file. */
int result_write(const struct result *r, const char *path, struct err *e);
int result_read(struct result **ret_result, const char *path, struct err *e);
void result_free(struct result *r);

/* Adds errors of one kind; `text` is the newest one. */
void result_error_add(struct result *r, const char *code, uint64_t count, const char *text);

/* Adds what happened in the interval that ends now. Never fails: if there is no room for one more,
 * or no memory, neighbours become one. */
void result_phase_interval(struct result_phase *p, const struct result_interval *i);
/* Adds the counts, latencies and intervals of another worker, which began at the same time; the
 * longer duration counts. Of two intervals at the same time, the sum has the greater p99 and
 * maximum, and the mean p50. */
void result_phase_add(struct result_phase *p, const struct result_phase *from);
void result_phase_done(struct result_phase *p);
void result_counts_add(struct result_counts *c, const struct result_counts *from);

#endif
