#include "common/url.h"

#include <string.h>

void url_encode(struct buf *b, const char *text)
{
	for (const char *c = text; *c; c++) {
		if ((*c >= 'a' && *c <= 'z') || (*c >= 'A' && *c <= 'Z') ||
		    (*c >= '0' && *c <= '9') || strchr("-._~", *c))
			buf_append(b, c, 1);
		else
			buf_printf(b, "%%%02X", (unsigned char)*c);
	}
}
