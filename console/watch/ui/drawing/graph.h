/* Draws graphs with characters: turns values into cells.
 *
 * Pure. A braille cell has 2 x 4 dots, a block cell 8 steps, an ASCII cell 3 steps. NAN leaves a
 * gap.
 */
#ifndef DROVER_CONSOLE_WATCH_UI_DRAWING_GRAPH_H
#define DROVER_CONSOLE_WATCH_UI_DRAWING_GRAPH_H

#include "console/watch/ui/drawing/style.h"

#include <stddef.h>
#include <wchar.h>

enum graph_ink {
	GRAPH_BRAILLE,
	GRAPH_BLOCKS, /* all lines are areas, because blocks start at the bottom */
	GRAPH_ASCII,
};

struct graph_line {
	const double *values; /* graph_values(ink, w) values, oldest first */
	enum style style;
	bool area; /* filled down to the bottom */
	char sign; /* shown at its end if there are no colours (plot.h); 0: none */
};

struct graph_cell {
	wchar_t c; /* ' ': empty */
	enum style style;
};

/* Number of values in a graph of w columns. */
int graph_values(enum graph_ink ink, int w);

/* Draws the lines over one another, the last one on top, into h rows of w cells. The bottom is 0
 * and the upper edge is `top`; higher values are drawn at the edge. */
void graph_draw(enum graph_ink ink, const struct graph_line *lines, size_t n, double top, int h,
		int w, struct graph_cell *ret_cells);

/* Returns the highest value; 0 if there is none. */
double graph_highest(const double *values, size_t n);
/* Returns the lowest round number that is at least `highest` and whose half is round too; 1 if
 * there are no values. */
double graph_top(double highest);

enum graph_unit { GRAPH_COUNT, GRAPH_RATE, GRAPH_MS, GRAPH_BYTES, GRAPH_BYTES_RATE };
/* "845", "12.3k/s", "0.42 ms", "1.5 s", "34 MB"; "-" for NAN. */
void graph_number(double value, enum graph_unit unit, char *ret_text, size_t size);
/* The same for a value that is measured repeatedly: the width stays the same as it changes, "1.50
 * s". */
void graph_measured(double value, enum graph_unit unit, char *ret_text, size_t size);

#endif
