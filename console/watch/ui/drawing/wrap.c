#include "console/watch/ui/drawing/wrap.h"

#include <string.h>
#include <wchar.h>

/* Returns the length of the next character in bytes, and its width in columns. */
static size_t next_char(const char *at, int *ret_columns)
{
	mbstate_t state = {0};
	wchar_t c;

	*ret_columns = 1;
	if ((unsigned char)*at < 0x80)
		return 1;
	size_t n = mbrtowc(&c, at, strnlen(at, 8), &state);
	if (n == (size_t)-1 || n == (size_t)-2)
		return 1;
	int columns = wcwidth(c);
	*ret_columns = columns < 0 ? 1 : columns;
	return n;
}

bool wrap_next(const char **at, int width, struct slice *ret_line)
{
	const char *begin = *at, *p = begin, *space = NULL;
	int used = 0, columns;

	if (!*begin)
		return false;
	while (*p && *p != '\n') {
		size_t n = next_char(p, &columns);
		if (used + columns > width && p > begin) {
			/* A space at the end of the line is dropped. */
			const char *end = *p == ' ' ? p : space ? space : p;
			*ret_line = slice_of(begin, (size_t)(end - begin));
			*at = end + (*end == ' ');
			return true;
		}
		if (*p == ' ' && used > 0)
			space = p;
		used += columns;
		p += n;
	}
	*ret_line = slice_of(begin, (size_t)(p - begin));
	*at = p + (*p == '\n');
	return true;
}

struct slice wrap_skip(struct slice line, int columns)
{
	int taken;

	while (columns > 0 && line.n > 0) {
		size_t n = next_char((const char *)line.p, &taken);
		line.p += n;
		line.n -= n;
		columns -= taken;
	}
	return line;
}

size_t wrap_lines(const char *text, int width, int *ret_widest)
{
	struct slice line;
	size_t n = 0;

	*ret_widest = 0;
	while (wrap_next(&text, width, &line)) {
		const char *p = (const char *)line.p;
		int used = 0, columns;
		while (p < (const char *)line.p + line.n) {
			p += next_char(p, &columns);
			used += columns;
		}
		if (used > *ret_widest)
			*ret_widest = used;
		n++;
	}
	return n;
}
