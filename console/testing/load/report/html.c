#include "console/testing/load/report/html.h"

#include "common/utf8.h"

void html_text(struct buf *b, const char *text)
{
	struct buf sound;

	buf_init(&sound, 1 << 20);
	utf8_repair(&sound, slice_str(text));
	for (const char *p = buf_str(&sound); *p; p++) {
		if (*p == '&')
			buf_printf(b, "&amp;");
		else if (*p == '<')
			buf_printf(b, "&lt;");
		else if (*p == '>')
			buf_printf(b, "&gt;");
		else if (*p == '"' || *p == '\'')
			buf_printf(b, "&#%d;", *p);
		else if ((unsigned char)*p < 32 || *p == 127)
			buf_append(b, " ", 1);
		else
			buf_append(b, p, 1);
	}
	buf_done(&sound);
}
