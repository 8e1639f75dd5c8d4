/* Takes over the terminal, reads input from it, and restores it in every case.
 *
 * It is restored at a normal end, after a crash and ^\ (console/text/terminal.h), and after
 * SIGTERM. ^Z works. After SIGSTOP everything is redrawn.
 *
 * Threads: one. The process must not have used curses before.
 */
#ifndef DROVER_CONSOLE_WATCH_UI_DRAWING_SCREEN_H
#define DROVER_CONSOLE_WATCH_UI_DRAWING_SCREEN_H

#include "common/err.h"

struct screen_options {
	bool ascii;	   /* use only ASCII, whatever the terminal supports */
	const char *theme; /* of style.h */
};

/* ERR_UNSUPPORTED: there is no terminal, or it cannot position a cursor; the text says which. */
int screen_open(const struct screen_options *o, struct err *e);
void screen_close(void);
/* Lends the terminal to a program that needs it, such as a shell. */
void screen_lend(void);
void screen_take_back(void);

enum screen_input { SCREEN_NOTHING, SCREEN_KEY, SCREEN_CLICK, SCREEN_RESIZED };
/* Returns the next key or click without waiting. Keys are as in key.h. */
enum screen_input screen_read(unsigned *ret_key, int *ret_y, int *ret_x);
/* Makes everything that was drawn visible. */
void screen_show(void);

/* Whether the terminal has caught up enough for a redraw that no key press caused (flow.h). */
bool screen_is_free(void);

#endif
