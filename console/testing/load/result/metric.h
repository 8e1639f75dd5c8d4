/* What a load test is judged by: names that --fail-if takes, and the values behind them.
 *
 * Threads: any.
 */
#ifndef DROVER_CONSOLE_TESTING_LOAD_RESULT_METRIC_H
#define DROVER_CONSOLE_TESTING_LOAD_RESULT_METRIC_H

#include "console/testing/load/result/aggregate.h"

#include <stddef.h>

enum metric_unit { METRIC_MS, METRIC_COUNT, METRIC_PER_SECOND };

/* The latencies come first, in the order of a stage's (RESULT_LATENCIES). */
enum metric_id {
	METRIC_P50,
	METRIC_P90,
	METRIC_P99,
	METRIC_P999,
	METRIC_MAX,
	METRIC_MEAN,
	METRIC_ERRORS,
	METRIC_ROWS,
	METRIC_OPS,
	METRIC_LIMIT, /* that --find-limit has found */
	METRICS_N
};

struct metric {
	const char *name; /* "p99" */
	enum metric_unit unit;
	bool more_is_better;
};

extern const struct metric metric_table[METRICS_N];

/* -1: there is none of that name. The text need not end there. */
int metric_find(const char *name, size_t n);
/* false: nothing was measured. Latencies are in milliseconds. */
bool metric_value(const struct result_phase *p, enum metric_id id, double *ret_value);
/* "12.35 ms", "1,234", "1,234.5/s" */
#define METRIC_TEXT_MAX 40
void metric_text(enum metric_id id, double value, char ret_text[METRIC_TEXT_MAX]);

/* "1,234,567" */
void count_text(uint64_t n, char ret_text[METRIC_TEXT_MAX]);
/* "0.25 s", "12.3 s", "5m32s" */
void duration_text(uint64_t ms, char ret_text[METRIC_TEXT_MAX]);

#endif
