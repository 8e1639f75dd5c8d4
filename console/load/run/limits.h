/* Limits that make a load test fail: --fail-if 'p99>20ms'.
 *
 * A limit is [PHASE:]METRIC OPERATOR VALUE. The metrics are those of metric.h, the operators >, >=,
 * < and <=. Latencies need a unit: us, ms or s. Errors are a number, or with % a share of all
 * requests. Without a phase ("populate" or "mixed") latencies and ops/s are judged for each phase
 * that ran, rows/s for the filling, and errors for both together.
 *
 * A limit whose metric was not measured counts as crossed.
 *
 * Threads: any.
 */
#ifndef DROVER_CONSOLE_LOAD_RUN_LIMITS_H
#define DROVER_CONSOLE_LOAD_RUN_LIMITS_H

#include "console/load/run/metric.h"

#define LIMITS_MAX 32
#define LIMIT_TEXT_MAX 80

enum limit_phase { LIMIT_EVERY, LIMIT_POPULATE, LIMIT_MIXED };

struct limit {
	char text[LIMIT_TEXT_MAX]; /* as it was given */
	enum limit_phase phase;
	enum metric_id metric;
	bool less;     /* it fails below the value, not above */
	bool or_equal; /* also at the value itself */
	bool percent;  /* errors only */
	double value;  /* latencies in milliseconds */
};

struct limits {
	struct limit items[LIMITS_MAX];
	size_t n;
};

/* ERR_INVALID: the text says what is wrong, and what would be right. ERR_LIMIT: too many. */
int limits_add(struct limits *l, const char *text, struct err *e);

/* ret_text: what was measured, as "populate: 25.30 ms". */
bool limit_crossed(const struct limit *l, const struct aggregate *a, char *ret_text, size_t size);
/* How many are crossed. */
size_t limits_crossed(const struct limits *l, const struct aggregate *a);

#endif
