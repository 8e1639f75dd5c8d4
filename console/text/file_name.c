#include "console/text/file_name.h"

#include "console/text/display.h"

#include <string.h>

struct name_quoting {
	bool special; /* a shell would not take it as it is */
	bool unplain; /* has characters that must not reach a terminal */
	bool quote;   /* has a ' */
	bool live;    /* has characters that "" does not protect from a shell */
};

static void look_at(struct slice s, struct name_quoting *l)
{
	uint32_t c = 0;

	*l = (struct name_quoting){.special = s.n == 0 || s.p[0] == '#' || s.p[0] == '~'};
	while (s.n > 0) {
		size_t n = utf8_next(s, &c);
		if (n == 0 || !display_is_plain(c))
			l->unplain = true;
		else if (c < 0x80 && strchr(" !\"$&'()*;<=>?[\\^`|{}", (int)c))
			l->special = true;
		l->quote |= n && c == '\'';
		l->live |= n && c < 0x80 && strchr("\"$`\\!", (int)c);
		n = n ? n : 1;
		s.p += n;
		s.n -= n;
	}
}

static void put_escape(struct buf *b, uint8_t byte)
{
	static const char letters[] = "abtnvfr"; /* the escapes for bytes 7 to 13 */

	if (byte >= 7 && byte <= 13)
		buf_printf(b, "\\%c", letters[byte - 7]);
	else
		buf_printf(b, "\\%03o", byte);
}

/* 'plain'$'\n''plain' */
static void put_parts(struct buf *b, struct slice s)
{
	enum { PLAIN, ESCAPED } in = PLAIN;
	uint32_t c = 0;

	buf_append(b, "'", 1);
	while (s.n > 0) {
		size_t n = utf8_next(s, &c);
		bool plain = n && display_is_plain(c);
		if (plain != (in == PLAIN))
			buf_printf(b, "%s", plain ? "''" : "'$'");
		in = plain ? PLAIN : ESCAPED;
		n = n ? n : 1;
		if (plain && c == '\'')
			buf_printf(b, "'\\''");
		else if (plain)
			buf_append(b, s.p, n);
		for (size_t i = 0; !plain && i < n; i++)
			put_escape(b, s.p[i]);
		s.p += n;
		s.n -= n;
	}
	buf_append(b, "'", 1);
}

void file_name_put(struct buf *b, struct slice name, enum file_name_form form)
{
	struct name_quoting l;

	look_at(name, &l);
	if (form == FILE_NAME_AS_NEEDED && !l.special && !l.unplain) {
		buf_append(b, name.p, name.n);
	} else if (l.quote && !l.live && !l.unplain) {
		buf_append(b, "\"", 1);
		buf_append(b, name.p, name.n);
		buf_append(b, "\"", 1);
	} else {
		put_parts(b, name);
	}
}
