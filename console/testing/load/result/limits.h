/* Limits that make a load test fail: --fail-if 'p99>20ms'.
 *
 * A limit is [PHASE:]METRIC OPERATOR VALUE. The metrics are those of metric.h, the operators >, >=,
 * < and <=. Latencies need a unit: us, ms or s. Errors are a number, or with % a share of all
 * requests. Without a phase ("populate" or "mixed") latencies and ops/s are judged for each phase
 * that ran, rows/s for the filling, and errors for both together. In place of a phase there may be
 * the name of a kind of operation.
 *
 * A limit whose metric was not measured counts as crossed.
 *
 * Threads: any.
 */
#ifndef DROVER_CONSOLE_TESTING_LOAD_RESULT_LIMITS_H
#define DROVER_CONSOLE_TESTING_LOAD_RESULT_LIMITS_H

#include "console/testing/load/result/metric.h"

#include <stdio.h>

#define LIMITS_MAX 32
#define LIMIT_TEXT_MAX 128

enum limit_phase { LIMIT_EVERY, LIMIT_POPULATE, LIMIT_MIXED, LIMIT_OPERATION };

struct limit {
	char text[LIMIT_TEXT_MAX]; /* as it was given */
	enum limit_phase phase;
	char operation[64]; /* with LIMIT_OPERATION */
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
/* Warns of limits that are written the other way round, as the bounds of --find-limit are. */
void limits_warn(const struct limits *l, FILE *out);

/* ERR_INVALID: a limit is for an operation that is not among these names. */
int limits_check_operations(const struct limits *l, const char *const *names, size_t n,
			    struct err *e);

/* Whether "METRIC OPERATOR VALUE" is true if the metric has this value. */
bool limit_is_true(const struct limit *l, double value);
/* The errors as this limit counts them: a number, or a percentage. */
double limit_errors(const struct limit *l, const struct result_counts *c);

/* ret_text: what was measured, as "populate: 25.30 ms". */
bool limit_crossed(const struct limit *l, const struct aggregate *a, char *ret_text, size_t size);
/* How many are crossed. */
size_t limits_crossed(const struct limits *l, const struct aggregate *a);
/* Whether the test has passed: every worker succeeded, no limit is crossed, and --find-limit has
 * found one. */
bool limits_passed(const struct limits *l, const struct aggregate *a);

#endif
