#include "console/text/text.h"

#include <stdarg.h>
#include <stdio.h>

struct text text_in(char *array, size_t size)
{
	array[0] = 0;
	return (struct text){array, size};
}

void text_put(struct text *t, const char *fmt, ...)
{
	va_list ap;

	va_start(ap, fmt);
	int n = vsnprintf(t->at, t->left, fmt, ap);
	va_end(ap);
	if (n < 0)
		return;
	size_t took = (size_t)n < t->left ? (size_t)n : t->left - 1;
	t->at += took;
	t->left -= took;
}

const char *text_plural(uint64_t n)
{
	return n == 1 ? "" : "s";
}
