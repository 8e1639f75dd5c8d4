#include "common/config/conf_line.h"

#include "common/encoding.h"

#include <string.h>

#define TEXT_OF(number) #number
#define TEXT(number) TEXT_OF(number)

/* Reads a character; returns every kind of line end as a newline. */
static int next_char(FILE *f)
{
	int c = getc(f);

	if (c != '\r')
		return c;
	c = getc(f);
	if (c != '\n' && c != EOF)
		ungetc(c, f);
	return '\n';
}

int conf_line_read(FILE *f, bool first, char *ret_line, const char **ret_wrong)
{
	size_t n = 0, mark_bytes;
	int c;

	while ((c = next_char(f)) != EOF && c != '\n') {
		if (n == 0 && (c == ' ' || c == '\t'))
			continue;
		if (c == 0) {
			*ret_wrong = first && encoding_mark(slice_of(ret_line, n), &mark_bytes)
					     ? "the file is UTF-16; save it as UTF-8"
					     : "not a text file: it contains a NUL byte";
			return -1;
		}
		if (n == CONF_LINE_MAX) {
			*ret_wrong = "a line is limited to " TEXT(
				CONF_LINE_MAX) " bytes; paths may be relative to this file";
			return -1;
		}
		ret_line[n++] = (char)c;
		if (first && n == 3 && memcmp(ret_line, "\xef\xbb\xbf", 3) == 0)
			n = 0;
	}
	ret_line[n] = 0;
	return c == EOF && n == 0 ? -1 : (int)n;
}
