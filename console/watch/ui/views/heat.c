#include "console/watch/ui/views/heat.h"

#include "console/watch/ui/drawing/pane.h"

#include <math.h>
#include <string.h>

double heat_of(double ms)
{
	if (!(ms > HEAT_LOW_MS))
		return 0;
	return fmin(log(ms / HEAT_LOW_MS) / log(HEAT_HIGH_MS / HEAT_LOW_MS), 1);
}

double heat_edge_ms(int row, int rows)
{
	return HEAT_LOW_MS * pow(HEAT_HIGH_MS / HEAT_LOW_MS, (double)row / rows);
}

void heat_shares(double p50_ms, double p99_ms, int rows, double *ret_shares)
{
	/* The 99th percentile is 2.326 standard deviations above the median. */
	double deviation = fmax(log(p99_ms / p50_ms) / 2.326, 0.05), below = 0;
	/* Otherwise nothing was committed, or nothing is known. */
	bool known = p50_ms > 0 && p99_ms > 0;

	for (int i = 0; i < rows; i++) {
		double far = log(heat_edge_ms(i + 1, rows) / p50_ms) / deviation;
		double until = i == rows - 1 ? 1 : 0.5 * erfc(-far / sqrt(2));
		ret_shares[i] = known ? until - below : 0;
		below = until;
	}
}

bool heat_is_plain(void)
{
	return !pane_utf8() || strcmp(style_theme(), "mono") == 0;
}

struct graph_cell heat_cell(double level, double heat)
{
	static const wchar_t marks[] = L".:-=+*#%@", shades[] = {0x2591, 0x2592, 0x2593, 0x2588};
	bool plain = heat_is_plain();
	int steps = plain ? 9 : 4;
	int step = (int)(level * steps);

	if (!(level > 0))
		return (struct graph_cell){' ', STYLE_PLAIN};
	if (step >= steps)
		step = steps - 1;
	return (struct graph_cell){plain ? marks[step] : shades[step], style_of_heat(heat)};
}
