#include "console/cluster/control/quote.h"

#include <string.h>

void quote_word(struct buf *b, const char *text)
{
	buf_append(b, "'", 1);
	for (;;) {
		size_t n = strcspn(text, "'");
		buf_append(b, text, n);
		if (!text[n])
			break;
		buf_append(b, "'\\''", 4);
		text += n + 1;
	}
	buf_append(b, "'", 1);
}
