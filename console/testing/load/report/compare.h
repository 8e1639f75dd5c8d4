/* Compares the results of two load tests.
 *
 * The second is worse where a latency, or the number of errors, is higher than in the first by more
 * than the tolerance, or a throughput lower. Single worst cases (max, p99.9) are shown but not
 * judged: they differ from run to run.
 *
 * Threads: one.
 */
#ifndef DROVER_CONSOLE_TESTING_LOAD_REPORT_COMPARE_H
#define DROVER_CONSOLE_TESTING_LOAD_REPORT_COMPARE_H

#include "console/testing/load/result/metric.h"
#include "console/text/output.h"

#include <stdio.h>

struct comparison {
	const char *names[2]; /* of the tests, for headings */
	const struct aggregate *tests[2];
	double tolerance; /* 0.1: ten percent */
};

/* "10%", "0.1%" or "0". ERR_INVALID. */
int tolerance_parse(const char *text, double *ret_tolerance, struct err *e);

/* Prints it in the form and returns how many values are worse. */
size_t compare_print(FILE *f, const struct comparison *c, enum output form);

#endif
