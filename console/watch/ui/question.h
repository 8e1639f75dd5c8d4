/* Shows a question over the views. It says what will happen and asks for yes or no, or for a word
 * to be typed if a mistake would be costly. */
#ifndef DROVER_CONSOLE_WATCH_UI_QUESTION_H
#define DROVER_CONSOLE_WATCH_UI_QUESTION_H

#include "console/watch/ui/view.h"

struct question {
	const char *title;
	const char *text; /* lines; copied */
	const char *word; /* must be typed; NULL: y is enough */
	/* Called on yes. `of` is copied, so the caller's text need not outlive the question. */
	void (*yes)(struct ui *ui, const char *of);
	const char *of;
};

/* `about`: a struct question. Every other answer means no. */
extern const struct view view_question;

#endif
