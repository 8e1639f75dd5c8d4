#include "console/testing/load/report/plot.h"

#include "console/testing/load/result/stages.h"

#include <math.h>
#include <stdlib.h>
#include <string.h>

#define COLUMNS 64
#define ROWS 12 /* maximum height of the plot, not counting its bottom row */
#define LEAST_MS 0.001

static int by_rate(const void *a, const void *b)
{
	const struct curve_point *x = a, *y = b;

	return x->planned < y->planned ? -1 : x->planned > y->planned;
}

bool curve_of(const struct result_stages *s, struct curve *c)
{
	double least_ms = INFINITY, most_ms = 0;

	*c = (struct curve){.most_rate = s->limit};
	for (size_t i = 0; i < s->n; i++) {
		const struct result_stage *stage = &s->items[i];
		if (stage->rate == 0)
			continue;
		struct curve_point *v = &c->points[c->n++];
		*v = (struct curve_point){.planned = stage->rate,
					  .achieved = stage_achieved(stage)};
		for (int k = 0; k < 2; k++) {
			uint64_t us = stage->latency_us[k ? METRIC_P99 : METRIC_P50];
			v->ms[k] = fmax((double)us / 1000, LEAST_MS);
			least_ms = fmin(least_ms, v->ms[k]);
			most_ms = fmax(most_ms, v->ms[k]);
		}
		c->most_rate = fmax(c->most_rate, v->achieved);
	}
	if (c->n < 2 || c->most_rate == 0)
		return false;
	qsort(c->points, c->n, sizeof c->points[0], by_rate);
	c->least_power = (int)floor(log10(least_ms));
	c->most_power = (int)floor(log10(most_ms)) + 1;
	return true;
}

double curve_height(const struct curve *c, double ms)
{
	return (log10(ms) - c->least_power) / (c->most_power - c->least_power);
}

void plot_stages(FILE *f, const struct result_stages *s)
{
	char canvas[ROWS + 1][COLUMNS + 1], most[METRIC_TEXT_MAX];
	struct curve c;

	if (!curve_of(s, &c))
		return;
	int powers = c.most_power - c.least_power, each = ROWS / powers, top = each * powers;
	memset(canvas, ' ', sizeof canvas);
	for (int k = 0; k < 2; k++) {
		for (size_t i = 0; i < c.n; i++)
			canvas[lround(curve_height(&c, c.points[i].ms[k]) * top)]
			      [lround(c.points[i].achieved / c.most_rate * COLUMNS)] =
				      k ? '*' : '.';
	}
	fprintf(f, "\nLatency against throughput (* p99, . p50)\n");
	for (int row = top; row >= 0; row--) {
		int n = COLUMNS + 1;
		while (n > 0 && canvas[row][n - 1] == ' ')
			n--;
		if (row % each == 0)
			fprintf(f, "%7g ms |%.*s\n", pow(10, c.least_power + row / each), n,
				canvas[row]);
		else
			fprintf(f, "%10s |%.*s\n", "", n, canvas[row]);
	}
	memset(canvas[0], '-', COLUMNS + 1);
	metric_text(METRIC_OPS, c.most_rate, most);
	fprintf(f, "%10s +%.*s\n%10s 0%*s\n", "", COLUMNS + 1, canvas[0], "", COLUMNS + 1, most);
}
