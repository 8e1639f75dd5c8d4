/* Latency against throughput, from the stages of a load test: the points, and a plot of them in
 * characters. Latency has a logarithmic axis, since it grows a thousandfold past the limit.
 *
 * Threads: any.
 */
#ifndef DROVER_CONSOLE_TESTING_LOAD_REPORT_PLOT_H
#define DROVER_CONSOLE_TESTING_LOAD_REPORT_PLOT_H

#include "console/testing/load/result/result_phase.h"

#include <stdio.h>

struct curve {
	struct curve_point {
		double planned, achieved; /* per second */
		double ms[2];		  /* p50, p99 */
	} points[RESULT_STAGES_MAX];	  /* by their planned rate */
	size_t n;
	double most_rate;
	int least_power, most_power; /* the latency axis spans 10^least to 10^most milliseconds */
};

/* A stage without a rate is left out: its latencies do not count from a planned start. Returns
 * false if fewer than two points remain. */
bool curve_of(const struct result_stages *s, struct curve *ret_curve);
/* Place of a latency on its axis, from 0 to 1. */
double curve_height(const struct curve *c, double ms);

/* Prints an empty line and the plot, if there is a curve. */
void plot_stages(FILE *f, const struct result_stages *s);

#endif
