/* Breaks texts into lines of a given width. Pure. */
#ifndef DROVER_CONSOLE_WATCH_UI_DRAWING_WRAP_H
#define DROVER_CONSOLE_WATCH_UI_DRAWING_WRAP_H

#include "common/buf.h"

/* Returns the next line of at most `width` columns. It ends at a newline, or else at a space if
 * there is one. Moves *at behind it. false: the text has ended. */
bool wrap_next(const char **at, int width, struct slice *ret_line);
/* Returns the rest of a line after its first columns. */
struct slice wrap_skip(struct slice line, int columns);
/* Returns the number of lines, and the width of the widest one. */
size_t wrap_lines(const char *text, int width, int *ret_widest);

#endif
