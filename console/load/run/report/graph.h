/* Graphs of a load test's phase over time, as SVG inside a page of HTML. The page defines the
 * classes line1, line2, grid and tick. Pointing at an interval shows its values.
 *
 * Threads: any.
 */
#ifndef DROVER_CONSOLE_LOAD_RUN_REPORT_GRAPH_H
#define DROVER_CONSOLE_LOAD_RUN_REPORT_GRAPH_H

#include "common/buf.h"
#include "console/load/run/metric.h"

enum graph_kind {
	GRAPH_ROWS,    /* rows a second */
	GRAPH_OPS,     /* requests a second */
	GRAPH_LATENCY, /* p50 and p99 */
};

void graph_put(struct buf *b, const struct result_phase *p, enum graph_kind kind);

#endif
