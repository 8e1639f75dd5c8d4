#include "console/data/migrate/binlog/charset.h"

#include "common/array.h"
#include "common/utf8.h"
#include "console/data/migrate/binlog/event.h"

#define PAGES_MAX 8000
/* For an incomplete character, a page's entry is LINK plus the index of the page in which the next
 * byte is looked up. */
#define LINK 0x80000000u

unsigned binlog_charset_width(const char *charset)
{
	static const struct {
		const char *name;
		unsigned bytes;
	} wide[] = {{"utf8mb4", 4}, {"utf8mb3", 3}, {"utf8", 3},   {"utf16", 4},
		    {"utf16le", 4}, {"utf32", 4},   {"ucs2", 2},   {"gb18030", 4},
		    {"ujis", 3},    {"eucjpms", 3}, {"big5", 2},   {"sjis", 2},
		    {"cp932", 2},   {"euckr", 2},   {"gb2312", 2}, {"gbk", 2}};

	for (size_t i = 0; i < sizeof wide / sizeof wide[0]; i++) {
		if (strcmp(charset, wide[i].name) == 0)
			return wide[i].bytes;
	}
	return 1;
}

/* Returns the length of the first character, or 0 if it has no equivalent. */
static int next_unicode(const char *charset, struct slice text, uint32_t *ret_char)
{
	uint64_t (*unit)(struct rd *, size_t) =
		strcmp(charset, "utf16le") ? binlog_big_endian : binlog_little_endian;
	struct rd r = rd_of(text);

	if (strncmp(charset, "utf8", 4) == 0)
		return (int)utf8_next(text, ret_char);
	uint64_t c = unit(&r, strcmp(charset, "utf32") ? 2 : 4);
	if (c >= 0xd800 && c < 0xdc00 && strncmp(charset, "utf16", 5) == 0) {
		uint64_t low = unit(&r, 2) - 0xdc00;
		if (low < 0x400)
			c = 0x10000 + ((c - 0xd800) << 10) + low;
	}
	*ret_char = (uint32_t)c;
	return rd_ok(&r) && c <= 0x10ffff && (c < 0xd800 || c > 0xdfff) ? (int)(r.p - text.p) : 0;
}

static int add_page(struct binlog_charsets *c, const char *charset, struct slice prefix,
		    struct err *e)
{
	if (!ARRAY_GROW(c->pages, c->pages_n))
		return err_set(e, ERR_NOMEM, "no memory for a character set");
	return c->fetch(c->ctx, charset, prefix, c->pages[c->pages_n], e) ? e->code
									  : (int)c->pages_n++;
}

static int root_page(struct binlog_charsets *c, const char *charset, struct err *e)
{
	if (c->pages_n > PAGES_MAX || c->roots_n == BINLOG_CHARSETS_MAX)
		c->pages_n = c->roots_n = 0;
	for (size_t i = 0; i < c->roots_n; i++) {
		if (strcmp(c->roots[i].name, charset) == 0)
			return (int)c->roots[i].page;
	}
	int page = add_page(c, charset, slice_str(""), e);
	if (page >= 0) {
		slice_copy(slice_str(charset), c->roots[c->roots_n].name, sizeof c->roots[0].name);
		c->roots[c->roots_n++].page = (uint32_t)page;
	}
	return page;
}

/* Returns as next_unicode(), or an error. */
static int next_mapped(struct binlog_charsets *c, const char *charset, struct slice text,
		       uint32_t *ret_char, struct err *e)
{
	int page = root_page(c, charset, e);

	for (size_t n = 1; page >= 0 && n <= text.n; n++) {
		uint8_t byte = text.p[n - 1];
		if ((*ret_char = c->pages[page][byte]) < LINK)
			return (int)n;
		if (*ret_char == BINLOG_NO_CHARACTER) {
			if (n == binlog_charset_width(charset))
				return 0;
			int next = add_page(c, charset, slice_of(text.p, n), e);
			if (next < 0)
				return next;
			c->pages[page][byte] = LINK + (uint32_t)next;
		}
		page = (int)(c->pages[page][byte] - LINK);
	}
	return page < 0 ? page : 0;
}

int binlog_to_utf8(struct binlog_charsets *c, const char *charset, struct slice text,
		   struct buf *to, struct err *e)
{
	bool unicode = strncmp(charset, "utf", 3) == 0 || strcmp(charset, "ucs2") == 0;
	int lost = 0;

	while (text.n) {
		uint32_t character = 0;
		int n = unicode ? next_unicode(charset, text, &character)
				: next_mapped(c, charset, text, &character, e);
		if (n < 0)
			return n;
		utf8_put(to, n ? character : '?');
		lost += !n;
		text = slice_from(text, n ? (size_t)n : 1);
	}
	return lost;
}

void binlog_charsets_done(struct binlog_charsets *c)
{
	free(c->pages);
}
