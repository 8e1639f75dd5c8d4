#include "common/encoding.h"

#include "common/utf8.h"

#include <ctype.h>
#include <errno.h>
#include <iconv.h>
#include <string.h>
#include <strings.h>

#define PART_BYTES 65536

const char *encoding_mark(struct slice text, size_t *ret_mark_bytes)
{
	static const struct {
		const char *name, *bytes;
		size_t n;
	} marks[] = {
		{"UTF-8", "\xef\xbb\xbf", 3},
		{"UTF-32LE", "\xff\xfe\0\0", 4}, /* before UTF-16, whose mark is its prefix */
		{"UTF-32BE", "\0\0\xfe\xff", 4},
		{"UTF-16LE", "\xff\xfe", 2},
		{"UTF-16BE", "\xfe\xff", 2},
	};

	for (size_t i = 0; i < sizeof marks / sizeof marks[0]; i++) {
		if (text.n < marks[i].n || memcmp(text.p, marks[i].bytes, marks[i].n) != 0)
			continue;
		*ret_mark_bytes = marks[i].n;
		return marks[i].name;
	}
	return NULL;
}

static size_t line_of(struct slice text, size_t at)
{
	size_t line = 1;
	bool old_mac = !memchr(text.p, '\n', text.n);

	for (size_t i = 0; i < at; i++)
		line += text.p[i] == (old_mac ? '\r' : '\n');
	return line;
}

/* Guesses the encoding for an error message: ASCII characters in UTF-16 contain a NUL. */
static const char *looks_like(struct slice text)
{
	if (text.n < 4 || text.n % 2)
		return NULL;
	if (text.p[0] && !text.p[1] && text.p[2] && !text.p[3])
		return "UTF-16LE";
	if (!text.p[0] && text.p[1] && !text.p[2] && text.p[3])
		return "UTF-16BE";
	return NULL;
}

static int check(struct slice text, const char *name, struct err *e)
{
	const char *guess = looks_like(text);
	const uint8_t *nul = text.n ? memchr(text.p, 0, text.n) : NULL;
	size_t at = utf8_sound(text);

	if (guess)
		return err_set(e, ERR_INVALID,
			       "%s seems to be %s without a byte order mark; use --encoding %s",
			       name, guess, guess);
	if (nul)
		return err_set(e, ERR_INVALID,
			       "%s:%zu: byte %zu is a NUL, which is not allowed in text; use "
			       "char(0) in SQL",
			       name, line_of(text, (size_t)(nul - text.p)), nul - text.p + 1);
	if (at == text.n)
		return 0;
	return err_set(
		e, ERR_INVALID,
		"%s:%zu: byte %zu (0x%02X) is not UTF-8; if the file is Windows-1252, use "
		"--encoding windows-1252 or convert it with 'iconv -f WINDOWS-1252 -t UTF-8'",
		name, line_of(text, at), at + 1, text.p[at]);
}

static int convert(struct slice text, const char *encoding, const char *name, struct buf *out,
		   struct err *e)
{
	iconv_t how = iconv_open("UTF-8", encoding);
	char *from = (char *)(uintptr_t)text.p;
	size_t left = text.n;
	int rc = 0;

	if (how == (iconv_t)-1)
		return err_set(e, ERR_INVALID, "unknown encoding '%s'; 'iconv -l' lists them",
			       encoding);
	while (rc == 0 && left > 0) {
		uint8_t *room = buf_reserve(out, PART_BYTES);
		char *to = (char *)room;
		size_t free_bytes = PART_BYTES;
		if (!room) {
			rc = err_set(e, ERR_LIMIT, "%s is too large as UTF-8; split it", name);
			break;
		}
		if (iconv(how, &from, &left, &to, &free_bytes) == (size_t)-1 && errno != E2BIG)
			rc = err_set(e, ERR_INVALID, "%s: byte %zu (0x%02X) is not %s", name,
				     text.n - left + 1, text.p[text.n - left], encoding);
		out->len += PART_BYTES - free_bytes;
	}
	iconv_close(how);
	return rc;
}

struct slice encoding_trim(struct slice text)
{
	slice_take(&text, "\xef\xbb\xbf");
	while (text.n && isspace(text.p[0]))
		text = slice_from(text, 1);
	while (text.n && isspace(text.p[text.n - 1]))
		text.n--;
	return text;
}

int encoding_to_utf8(struct buf *text, const char *encoding, const char *name, struct err *e)
{
	size_t mark_bytes = 0;
	const char *marked = encoding_mark(buf_slice(text), &mark_bytes);
	struct slice rest = {text->data + mark_bytes, text->len - mark_bytes};
	struct buf out;
	int rc;

	if (marked)
		encoding = marked;
	if (!encoding || strcasecmp(encoding, "UTF-8") == 0) {
		rc = check(rest, name, e);
		if (rc == 0 && mark_bytes) {
			memmove(text->data, rest.p, rest.n);
			buf_cut(text, rest.n);
		}
		return rc;
	}
	buf_init(&out, text->max);
	rc = convert(rest, encoding, name, &out, e);
	if (rc == 0)
		rc = check(buf_slice(&out), name, e);
	if (rc) {
		buf_done(&out);
		return rc;
	}
	buf_done(text);
	*text = out;
	return 0;
}
