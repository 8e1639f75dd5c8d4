/* Draws a graph with axes in a pane: lines over a timeline, events as vertical marks behind them,
 * the scale on the left, the time below.
 */
#ifndef DROVER_CONSOLE_WATCH_UI_VIEWS_PLOT_H
#define DROVER_CONSOLE_WATCH_UI_VIEWS_PLOT_H

#include "console/watch/ui/drawing/graph.h"
#include "console/watch/ui/drawing/pane.h"
#include "console/watch/ui/views/timeline.h"

#define PLOT_LINES_MAX CONF_NODES_MAX
#define PLOT_SCALE_W 8 /* width of the scale: "0.25 ms " */

/* Returns the timeline of a plot that fills this pane. */
struct timeline plot_timeline(struct pane p, enum graph_ink ink, uint64_t at_us, uint64_t span_us);

/* events: from timeline_events. `unit` is the unit of the scale. Panes of less than 3 rows stay
 * empty. */
void plot_draw(struct pane p, enum graph_ink ink, const struct timeline *t, const int *events,
	       const struct graph_line *lines, size_t n, enum graph_unit unit);

#endif
