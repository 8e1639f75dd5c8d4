/* The result of all workers as one page of HTML, which needs nothing from elsewhere: throughput and
 * latency over time as graphs, the workers, errors, limits, and where it ran. It has no scripts.
 *
 * Threads: any.
 */
#ifndef DROVER_CONSOLE_TESTING_LOAD_REPORT_AGGREGATE_PAGE_H
#define DROVER_CONSOLE_TESTING_LOAD_REPORT_AGGREGATE_PAGE_H

#include "common/buf.h"
#include "console/testing/load/result/limits.h"

/* live: the test goes on, and a browser loads the page again every two seconds. */
void aggregate_page(struct buf *b, const struct aggregate *a, const struct limits *l, bool live);

#endif
