/* Graphs of a load test, as SVG inside a page of HTML. The page defines the classes line1, line2,
 * grid, tick, outage and bound. Pointing at an interval or a stage shows its values.
 *
 * Threads: any.
 */
#ifndef DROVER_CONSOLE_TESTING_LOAD_REPORT_GRAPH_H
#define DROVER_CONSOLE_TESTING_LOAD_REPORT_GRAPH_H

#include "common/buf.h"
#include "console/testing/load/result/metric.h"

enum graph_kind {
	GRAPH_ROWS,    /* rows a second */
	GRAPH_OPS,     /* requests a second */
	GRAPH_LATENCY, /* p50 and p99; the lines have a gap where no operation ended */
	GRAPH_ERRORS,  /* errors a second */
};

/* A phase over time, with its outages shaded. */
void graph_put(struct buf *b, const struct result_phase *p, enum graph_kind kind);
/* Latency, on a logarithmic axis, against the throughput of each stage that had a rate. */
void graph_put_stages(struct buf *b, const struct result_stages *s);

#endif
