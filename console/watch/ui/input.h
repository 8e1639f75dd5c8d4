/* A one-line input at the bottom of the screen, for a filter or a file name. */
#ifndef DROVER_CONSOLE_WATCH_UI_INPUT_H
#define DROVER_CONSOLE_WATCH_UI_INPUT_H

#include "console/watch/ui/view.h"

struct input {
	const char *label, *help; /* static */
	const char *text;	  /* the initial one */
	/* NULL, or a buffer of UI_FILTER_MAX bytes that is kept equal to the text. Esc empties it.
	 */
	char *filter;
	/* Called on Enter, after the input has closed. May be NULL. */
	void (*done)(struct ui *ui, const char *text);
};

/* `about`: a struct input. */
extern const struct view view_input;

#endif
