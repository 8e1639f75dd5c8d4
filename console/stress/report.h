/* Prints the progress and the result of a load run. */
#ifndef DROVER_CONSOLE_STRESS_REPORT_H
#define DROVER_CONSOLE_STRESS_REPORT_H

#include "console/stress/load.h"

#include <stdio.h>

/* Cuts a run into intervals. */
struct report_intervals {
	uint64_t every_us;
	uint64_t next_us;	   /* end of the current one, since the start of the run */
	struct load_counts before; /* at its beginning */
};
void report_intervals_init(struct report_intervals *r, uint64_t every_ms);
/* Whether an interval is over. The next one then begins: *ret_before is how the old one began. A
 * last interval that is too short to be meaningful does not count. */
bool report_interval_over(struct report_intervals *r, const struct load_counts *now, bool ended,
			  struct load_counts *ret_before);

/* Prints one interval's line: what happened since `before`. `latency`: that of the interval, for
 * percentiles; NULL: only the mean is printed. */
void report_interval(FILE *f, const struct load_counts *before, const struct load_counts *now,
		     const struct hist *latency);
/* The same while tables are filled with `rows_n` rows. */
void report_fill_interval(FILE *f, const struct load_counts *before, const struct load_counts *now,
			  const struct hist *latency, uint64_t rows_n);

struct report {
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
