/* Draws small graphs of one line: each column shows one value as a block of its height. */
#ifndef DROVER_CONSOLE_WATCH_UI_VIEWS_SPARK_H
#define DROVER_CONSOLE_WATCH_UI_VIEWS_SPARK_H

#include "console/watch/ui/views/timeline.h"

/* Returns the value of a full block: the highest value, but with a minimum, so that harmless values
 * do not look large. */
double spark_top(const struct series *s);
/* Returns the block for one value; ' ' if it is unknown. top 0: all blocks have the lowest
 * height. */
wchar_t spark_cell(double value, double top);
void spark_draw(struct pane p, int y, int x, enum style style, const struct series *s, double top);

#endif
