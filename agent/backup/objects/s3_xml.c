#include "agent/backup/objects/s3_xml.h"

#include <stdlib.h>
#include <string.h>

static long next_character(const char **p)
{
	static const char *const entities[] = {"&amp;", "&lt;", "&gt;", "&quot;", "&apos;"};
	const char *at = (*p)++;

	if (*at != '&')
		return *at;
	for (size_t i = 0; i < sizeof entities / sizeof *entities; i++)
		if (strncmp(at, entities[i], strlen(entities[i])) == 0) {
			*p = at + strlen(entities[i]);
			return "&<>\"'"[i];
		}
	if (at[1] != '#')
		return '&';
	char *end;
	long c = at[2] == 'x' ? strtol(at + 3, &end, 16) : strtol(at + 2, &end, 10);
	*p = end + (*end == ';');
	return c;
}

const char *s3_xml_text(const char *xml, const char *tag, char *text, size_t size)
{
	const char *p = strstr(xml, tag);
	size_t n = 0;

	if (p)
		for (p += strlen(tag); *p && *p != '<' && n < size; n++) {
			long c = next_character(&p);
			text[n] = c >= ' ' && c <= '~' ? (char)c : '?';
		}
	text[n < size && p && *p ? n : 0] = 0;
	return p;
}
