/* Builds a text piece by piece in an array of the caller. What does not fit is cut off. The array
 * always holds a NUL-terminated text. */
#ifndef DROVER_CONSOLE_TEXT_TEXT_H
#define DROVER_CONSOLE_TEXT_TEXT_H

#include <stddef.h>
#include <stdint.h>

struct text {
	char *at; /* where the next piece goes */
	size_t left;
};

/* Starts an empty text; size > 0. */
struct text text_in(char *array, size_t size);
void text_put(struct text *t, const char *fmt, ...) __attribute__((format(printf, 2, 3)));

/* The ending of a noun that follows the count: "" or "s". */
const char *text_plural(uint64_t n);

#endif
