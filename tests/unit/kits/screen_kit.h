/* A screen without a terminal: curses draws to nothing, and the cells are read back.
 *
 * Only one per process, as with curses itself.
 */
#ifndef DROVER_TESTS_UNIT_KITS_SCREEN_KIT_H
#define DROVER_TESTS_UNIT_KITS_SCREEN_KIT_H

#include "console/watch/ui/ui.h"

/* Opens a screen of this size like an xterm with 256 colours, in C.UTF-8. The theme "mono" has no
 * colours. */
void screen_kit_open(int h, int w, bool utf8, const char *theme);
void screen_kit_resize(int h, int w);
void screen_kit_close(void);

/* Returns the screen's lines without trailing blanks. The caller frees the text. */
char *screen_kit_text(void);
/* The same, with the styles after each line that has any: one letter per column for each
 * combination of colour and attributes, explained at the end. The caller frees the text. */
char *screen_kit_look(void);

/* Prints both texts if they differ and returns the first different line, from 1; 0 if they are
 * equal. */
int screen_kit_differ(const char *wanted, const char *got);

/* Draws the console at its model's last moment, or where it was scrubbed to, and returns
 * screen_kit_text(). */
char *screen_kit_draw(struct ui *ui);

#endif
