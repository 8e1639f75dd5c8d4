#include "console/text/json_print.h"

#include "common/proto/value.h"

#include <ctype.h>
#include <stdlib.h>
#include <string.h>

/* The length of the token at `text`: a string, a number without its sign, or one other
 * character. */
static size_t token_length(const char *text)
{
	size_t n = 1;

	if (isdigit((unsigned char)*text))
		return strspn(text, "0123456789.e+-");
	if (*text != '"')
		return 1;
	while (text[n] != '"')
		n += text[n] == '\\' ? 2 : 1;
	return n + 1;
}

char *json_print(const json_t *json, size_t flags)
{
	char *text = json_dumps(json, flags), *to = text;

	if (!text)
		return NULL;
	for (const char *from = text; *from;) {
		size_t n = token_length(from), digits = strspn(from, "0123456789");
		char real[40] = "";
		if (digits > 0 && digits < n)
			value_real_text(strtod(from, NULL), real, sizeof real);
		size_t kept = real[0] && strlen(real) < n ? strlen(real) : n;
		memmove(to, kept < n ? real : from, kept);
		to += kept;
		from += n;
	}
	*to = 0;
	return text;
}
