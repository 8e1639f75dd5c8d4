/* Prints the progress of `drover stress` and `drover load`, one line for each interval. */
#ifndef DROVER_CONSOLE_TESTING_LOAD_INTERVAL_H
#define DROVER_CONSOLE_TESTING_LOAD_INTERVAL_H

#include "console/testing/load/tally.h"

#include <stdio.h>

static inline double per_second(uint64_t n, uint64_t us)
{
	return us ? (double)n * 1e6 / (double)us : 0;
}

static inline double percent(uint64_t part, uint64_t whole)
{
	return whole ? 100.0 * (double)part / (double)whole : 0;
}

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

#endif
