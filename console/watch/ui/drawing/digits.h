/* Draws large numbers that can be read from a distance: three rows high, made of half blocks. */
#ifndef DROVER_CONSOLE_WATCH_UI_DRAWING_DIGITS_H
#define DROVER_CONSOLE_WATCH_UI_DRAWING_DIGITS_H

#include "console/watch/ui/drawing/pane.h"

#define DIGITS_H 3

/* Returns the width of a number. Its digits and points are large; its unit, and a name above that,
 * are not. */
int digits_width(const char *number, const char *name);
/* Draws at rows y to y + 2 and returns the column after it. Needs a terminal that shows UTF-8. */
int digits_put(struct pane p, int y, int x, enum style style, const char *number, const char *name);

#endif
