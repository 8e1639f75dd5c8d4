/* Splits a line from the prompt into a command's words (console/text/words.h). Pure. */
#ifndef DROVER_CONSOLE_WATCH_UI_TYPED_H
#define DROVER_CONSOLE_WATCH_UI_TYPED_H

#include "console/watch/ui/edit.h"

#define TYPED_WORDS_MAX 128

struct typed_line {
	int n; /* without a leading "drover", which users type by habit */
	const char *words[TYPED_WORDS_MAX + 1]; /* ends with NULL */
	size_t last;				/* offset of the last word in the line */
	char text[EDIT_BYTES_MAX];
};

/* Returns false, and no words, if the line is too long or a quote is not closed. */
bool typed_split(const char *line, struct typed_line *ret_typed);

#endif
