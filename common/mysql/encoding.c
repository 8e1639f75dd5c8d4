#include "common/mysql/encoding.h"

#include "common/mysql/collation.h"
#include "common/utf8.h"

#include <errno.h>
#include <iconv.h>
#include <string.h>
#include <strings.h>

#define PART_BYTES 4096

struct encoding {
	const char *charset, *encoding;
};

static const struct encoding encodings[] = {
	{"latin1", "CP1252"},	   {"latin2", "ISO-8859-2"}, {"latin5", "ISO-8859-9"},
	{"latin7", "ISO-8859-13"}, {"cp1250", "CP1250"},     {"cp1251", "CP1251"},
	{"cp1256", "CP1256"},	   {"cp1257", "CP1257"},     {"cp850", "CP850"},
	{"cp852", "CP852"},	   {"cp866", "CP866"},	     {"koi8r", "KOI8-R"},
	{"koi8u", "KOI8-U"},	   {"greek", "ISO-8859-7"},  {"hebrew", "ISO-8859-8"},
	{"macroman", "MACINTOSH"}, {"tis620", "TIS-620"},    {"gbk", "GBK"},
	{"gb2312", "GB2312"},	   {"gb18030", "GB18030"},   {"big5", "BIG5"},
	{"sjis", "CP932"},	   {"cp932", "CP932"},	     {"ujis", "EUC-JP"},
	{"eucjpms", "EUC-JP"},	   {"euckr", "EUC-KR"},	     {"ascii", "ASCII"},
	{"ucs2", "UCS-2BE"},	   {"utf16", "UTF-16BE"},    {"utf16le", "UTF-16LE"},
	{"utf32", "UTF-32BE"},
};

bool encoding_named(struct slice charset, const char **ret_encoding)
{
	*ret_encoding = NULL;
	if ((charset.n >= 4 && strncasecmp((const char *)charset.p, "utf8", 4) == 0) ||
	    my_name_eq(charset, slice_str("binary")))
		return true;
	for (size_t i = 0; i < sizeof encodings / sizeof encodings[0]; i++) {
		if (!my_name_eq(charset, slice_str(encodings[i].charset)))
			continue;
		iconv_t how = iconv_open("UTF-8", encodings[i].encoding);
		if (how == (iconv_t)-1)
			return false;
		iconv_close(how);
		*ret_encoding = encodings[i].encoding;
		return true;
	}
	return false;
}

/* MySQL's latin1 has all 256 bytes, also the five that Windows-1252 leaves out. */
static void replace(bool to_utf8, bool latin1, uint32_t c, struct buf *to)
{
	if (latin1 && to_utf8) {
		uint8_t letter[2] = {(uint8_t)(0xc0 | c >> 6), (uint8_t)(0x80 | (c & 0x3f))};
		buf_append(to, letter, 2);
	} else if (latin1 && c >= 0x80 && c < 0xa0) {
		uint8_t byte = (uint8_t)c;
		buf_append(to, &byte, 1);
	} else {
		buf_append(to, "?", 1);
	}
}

/* Encodings whose characters have two bytes at least. */
static bool is_wide(const char *encoding)
{
	return strncmp(encoding, "UTF-", 4) == 0 || strncmp(encoding, "UCS-", 4) == 0;
}

static void convert(const char *to_name, const char *from_name, struct slice text, struct buf *to)
{
	iconv_t how = iconv_open(to_name, from_name);
	bool to_utf8 = strcmp(to_name, "UTF-8") == 0,
	     latin1 = strcmp(to_utf8 ? from_name : to_name, "CP1252") == 0;
	char *from = (char *)(uintptr_t)text.p;
	size_t left = text.n;

	if (how == (iconv_t)-1) {
		to->failed = true;
		return;
	}
	while (left > 0) {
		/* No character needs more than four bytes. */
		size_t part = left < PART_BYTES / 4 ? 4 * left : PART_BYTES, free_bytes = part;
		char *room = (char *)buf_reserve(to, part);
		if (!room)
			break;
		size_t rc = iconv(how, &from, &left, &room, &free_bytes);
		to->len += part - free_bytes;
		if (rc != (size_t)-1 || errno == E2BIG)
			continue;
		uint32_t c = (uint8_t)*from;
		size_t n = to_utf8 ? 1 : utf8_next(slice_of(from, left), &c);
		if (!to_utf8 && is_wide(to_name))
			convert(to_name, from_name, slice_str("?"), to);
		else
			replace(to_utf8, latin1, c, to);
		from += n ? n : 1;
		left -= n ? n : 1;
	}
	iconv_close(how);
}

void encoding_read(const char *encoding, struct slice bytes, struct buf *to)
{
	size_t unit = !is_wide(encoding) ? 1 : strstr(encoding, "32") ? 4 : 2, odd = bytes.n % unit;
	uint8_t first[4] = {0};

	if (odd) { /* MySQL puts zeros in front: CHAR(74 USING utf16) */
		memcpy(first + unit - odd, bytes.p, odd);
		convert("UTF-8", encoding, slice_of(first, unit), to);
		bytes = slice_from(bytes, odd);
	}
	if (slice_is_ascii(bytes) && unit == 1)
		buf_append(to, bytes.p, bytes.n);
	else
		convert("UTF-8", encoding, bytes, to);
}

void encoding_write(const char *encoding, struct slice text, struct buf *to)
{
	if (slice_is_ascii(text) && !is_wide(encoding))
		buf_append(to, text.p, text.n);
	else
		convert(encoding, "UTF-8", text, to);
}
