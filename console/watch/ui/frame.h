/* Computes where things are on the screen. Pure, so that tests need no terminal. */
#ifndef DROVER_CONSOLE_WATCH_UI_FRAME_H
#define DROVER_CONSOLE_WATCH_UI_FRAME_H

#include "console/watch/ui/drawing/pane.h"

#define FRAME_H_MIN 16
#define FRAME_W_MIN 60

struct frame {
	bool too_small;	  /* nothing else is set */
	struct pane tabs; /* one line, like scrub and hints */
	struct pane body;
	struct pane scrub; /* h is 0 if it is hidden */
	struct pane message;
	struct pane hints;
};
/* message_h: number of lines for messages. */
void frame_of(struct pane screen, bool scrub, int message_h, struct frame *ret_frame);

/* Chooses which columns of a table fit. Column i needs widths[i]; if there is not enough room, the
 * columns with the highest rank are dropped first, and those of rank 0 never. ret_widths[i] is 0
 * for dropped columns. Column `wide` gets the remaining room (-1: none does). There is one blank
 * between columns. */
void frame_columns(int room, size_t n, const int *widths, const int *ranks, int wide,
		   int *ret_widths);

#endif
