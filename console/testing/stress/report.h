/* Prints the result of a load run. */
#ifndef DROVER_CONSOLE_TESTING_STRESS_REPORT_H
#define DROVER_CONSOLE_TESTING_STRESS_REPORT_H

#include "console/testing/load/interval.h"
#include "console/testing/stress/load.h"

#include <stdio.h>

struct report {
	const char *protocol;
	struct load_counts counts;
	struct hist latency; /* microseconds */
	struct load_error errors[LOAD_ERRORS_MAX];
	size_t errors_n;
	uint32_t workers;
	uint64_t keys;
	uint32_t hot_keys;
	bool checked; /* the data was compared with what was acknowledged */
	struct violations violations;
	char unchecked_why[ERR_TEXT_MAX]; /* if not checked: why */
};

void report_text(FILE *f, const struct report *r);
/* Prints one line; "verified" is null if the data was not compared. */
void report_json(FILE *f, const struct report *r);

#endif
