/* The parts of a load test's report that are the same in a terminal, in Markdown and on the page.
 *
 * The functions that return a grid return NULL if they have nothing to show. Threads: one.
 */
#ifndef DROVER_CONSOLE_TESTING_LOAD_REPORT_DETAILS_H
#define DROVER_CONSOLE_TESTING_LOAD_REPORT_DETAILS_H

#include "console/testing/load/result/limits.h"
#include "console/testing/load/report/grid.h"

/* Requests and latencies of each phase, and of each kind of operation. */
struct report_grid *details_latencies(const struct aggregate *a);
/* Outages, restarts and times with errors, in their order. */
struct report_grid *details_timeline(const struct aggregate *a);
struct report_grid *details_stages(const struct result_stages *s);
/* The flags that the workers ran with. */
struct report_grid *details_settings(const struct aggregate *a);

/* What a reader must know to understand the latencies; NULL: nothing. */
const char *details_caveat(const struct aggregate *a);
/* "passed", "failed", "limits exceeded" */
const char *details_verdict(const struct aggregate *a, const struct limits *l);

/* These add a cell to the grid. Values have no unit, because the heading shows it. */
void details_count(struct report_grid *g, uint64_t n);
void details_value(struct report_grid *g, const struct result_phase *p, enum metric_id id,
		   const char *mark);

#endif
