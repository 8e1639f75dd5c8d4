#include "console/watch/ui/views/spark.h"

#include <math.h>

#define LEVELS 8

double spark_top(const struct series *s)
{
	static const double least[METRICS] = {
		[METRIC_WRITES] = 10,	    [METRIC_READS] = 10,      [METRIC_COMMIT_P50_MS] = 5,
		[METRIC_COMMIT_P99_MS] = 5, [METRIC_LAG_MS] = 20,     [METRIC_LAG_ENTRIES] = 100,
		[METRIC_SYNC_P99_MS] = 5,   [METRIC_NETWORK] = 10000, [METRIC_RSS] = 1e8,
	};
	double top = least[s->metric];

	for (int k = 0; k < s->line.n; k++)
		top = fmax(top, s->values[k]);
	return top;
}

/* Every value above 0 is visible. */
static int level_of(double value, double top)
{
	int level = top > 0 && value > 0 ? (int)ceil(value / top * (LEVELS - 1)) : 0;

	return level < LEVELS ? level : LEVELS - 1;
}

wchar_t spark_cell(double value, double top)
{
	static const char ascii[LEVELS + 1] = "_.-~=+*#";

	if (isnan(value))
		return ' ';
	int level = level_of(value, top);
	return pane_utf8() ? (wchar_t)(0x2581 + level) : (wchar_t)ascii[level];
}

void spark_draw(struct pane p, int y, int x, enum style style, const struct series *s, double top)
{
	for (int k = 0; k < s->line.n; k++) {
		double value = s->values[k];
		if (!isnan(value))
			pane_char(p, y, x + k, level_of(value, top) ? style : STYLE_DIM,
				  spark_cell(value, top));
	}
}
