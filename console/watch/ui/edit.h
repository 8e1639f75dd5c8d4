/* Edits a line of text, for prompts, searches and answers. Pure.
 *
 * Keys are those of readline: arrows, Home/End, ^A ^E ^B ^F ^K ^U ^W ^D; none needs Alt. If there
 * is a history, Up and Down move through it.
 */
#ifndef DROVER_CONSOLE_WATCH_UI_EDIT_H
#define DROVER_CONSOLE_WATCH_UI_EDIT_H

#include "console/watch/ui/drawing/pane.h"

#define EDIT_BYTES_MAX 4096
#define EDIT_HISTORY_MAX 500

struct edit_history {
	char *lines[EDIT_HISTORY_MAX]; /* the newest last */
	size_t n;
};
void edit_history_add(struct edit_history *h, const char *line); /* ignores a repeated line */
void edit_history_done(struct edit_history *h);

struct edit {
	char text[EDIT_BYTES_MAX];    /* UTF-8, NUL-terminated */
	size_t at;		      /* byte offset of the cursor */
	struct edit_history *history; /* borrowed; NULL: none */
	size_t past;		      /* steps back in the history; 0: the typed line */
	char typed[EDIT_BYTES_MAX];   /* the typed line, kept while the history is shown */
};

void edit_set(struct edit *l, const char *text);
/* Returns false if the key has no meaning here, such as Enter. */
bool edit_press(struct edit *l, unsigned key);
/* Draws from column x on, with the cursor. A long line is scrolled so that the cursor is
 * visible. */
void edit_draw(const struct edit *l, struct pane p, int y, int x, enum style style);

#endif
