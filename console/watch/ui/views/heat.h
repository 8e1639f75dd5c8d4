/* Shows latencies as heat. The scale is the same everywhere: logarithmic, from 0.1 ms to 1 s.
 *
 * Pure.
 */
#ifndef DROVER_CONSOLE_WATCH_UI_VIEWS_HEAT_H
#define DROVER_CONSOLE_WATCH_UI_VIEWS_HEAT_H

#include "console/watch/ui/drawing/graph.h"

#define HEAT_LOW_MS 0.1
#define HEAT_HIGH_MS 1000.0

/* Returns a value from 0 to 1; latencies outside of the scale are clamped. */
double heat_of(double ms);
/* Returns the lower edge of row `row` of `rows`; row 0 is the lowest. */
double heat_edge_ms(int row, int rows);

/* Distributes the commits of an interval over the rows of the scale, as fractions of 1. Only two of
 * their percentiles are known, so a log-normal distribution is assumed, which is close to that of
 * real latencies. */
void heat_shares(double p50_ms, double p99_ms, int rows, double *ret_shares);

/* Whether the theme is mono or the terminal lacks UTF-8, so that heat cannot be drawn as
 * coloured shades. */
bool heat_is_plain(void);
/* Returns a cell with an intensity of `level`, 0 to 1, in the colour of `heat`. 0: blank. */
struct graph_cell heat_cell(double level, double heat);

#endif
