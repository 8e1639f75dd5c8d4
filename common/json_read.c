#include "common/json_read.h"

#include "common/utf8.h"

#include <math.h>
#include <stdckdint.h>
#include <stdlib.h>
#include <string.h>

void json_reader_init(struct json_reader *r, struct slice json, struct buf *ret_decoded)
{
	*r = (struct json_reader){.json = json, .decoded = ret_decoded, .first = true};
	/* Decoding never makes a string longer; the extra byte is the NUL for strtod(). */
	buf_init(ret_decoded, json.n + 1);
}

static enum json_read bad(struct json_reader *r, const char *why)
{
	r->why = why;
	return JSON_READ_BAD;
}

/* The next byte, or 0 at the end. A real NUL byte is never valid JSON either. */
static uint8_t byte_at(const struct json_reader *r)
{
	return r->at < r->json.n ? r->json.p[r->at] : 0;
}

static void skip_space(struct json_reader *r)
{
	uint8_t c;

	while ((c = byte_at(r)) == ' ' || c == '\n' || c == '\r' || c == '\t')
		r->at++;
}

/* Room for everything that can still be decoded. */
static bool reserve(struct json_reader *r)
{
	if (buf_reserve(r->decoded, r->decoded->max - r->decoded->len))
		return true;
	r->why = "out of memory";
	return false;
}

/* --- texts --- */

static bool read_hex4(struct json_reader *r, uint32_t *ret_unit)
{
	uint32_t unit = 0;

	for (int i = 0; i < 4; i++, r->at++) {
		int digit = hex_digit(byte_at(r));
		if (digit < 0)
			return false;
		unit = unit << 4 | (uint32_t)digit;
	}
	*ret_unit = unit;
	return true;
}

/* Two units make a character beyond U+FFFF. */
static bool read_unicode(struct json_reader *r, uint32_t *ret_char)
{
	uint32_t high, low;

	if (!read_hex4(r, &high))
		return false;
	*ret_char = high;
	if (high < 0xd800 || high > 0xdfff)
		return true;
	if (high > 0xdbff || byte_at(r) != '\\' || (r->at++, byte_at(r)) != 'u')
		return false;
	r->at++;
	if (!read_hex4(r, &low) || low < 0xdc00 || low > 0xdfff)
		return false;
	*ret_char = 0x10000 + ((high - 0xd800) << 10 | (low - 0xdc00));
	return true;
}

/* After a backslash. */
static bool read_escape(struct json_reader *r)
{
	static const char names[] = "\"\\/bfnrt", bytes[] = "\"\\/\b\f\n\r\t";
	uint8_t c = byte_at(r);
	const char *name = c ? strchr(names, c) : NULL;
	uint32_t u;

	r->at++;
	if (name) {
		buf_append(r->decoded, &bytes[name - names], 1);
		return true;
	}
	if (c != 'u' || !read_unicode(r, &u))
		return false;
	utf8_put(r->decoded, u);
	return true;
}

/* Advances to the next quote, backslash, control character or invalid UTF-8. */
static void read_plain(struct json_reader *r)
{
	const uint8_t *p = r->json.p;
	size_t at = r->at;
	uint32_t c;

	while (at < r->json.n) {
		size_t n = p[at] < 0x80 ? 1 : utf8_next(slice_of(p + at, r->json.n - at), &c);
		if (n == 0 || p[at] < 0x20 || p[at] == '"' || p[at] == '\\')
			break;
		at += n;
	}
	r->at = at;
}

static bool read_text(struct json_reader *r, struct slice *ret_text)
{
	size_t from = ++r->at, start = r->decoded->len;
	bool escaped = false;

	for (;;) {
		read_plain(r);
		struct slice plain = slice_of(r->json.p + from, r->at - from);
		uint8_t c = byte_at(r);
		if (c == '"' && !escaped) {
			*ret_text = plain;
			break;
		}
		if (c != '"' && c != '\\') {
			r->why =
				"a string is unterminated, is not UTF-8 or has a control character";
			return false;
		}
		if (!reserve(r))
			return false;
		buf_append(r->decoded, plain.p, plain.n);
		if (c == '"') {
			*ret_text = slice_of(r->decoded->data + start, r->decoded->len - start);
			break;
		}
		escaped = true;
		r->at++;
		if (!read_escape(r)) {
			r->why = "a string has an invalid escape";
			return false;
		}
		from = r->at;
	}
	r->at++;
	return true;
}

/* --- numbers --- */

static size_t count_digits(struct json_reader *r)
{
	size_t from = r->at;

	while (byte_at(r) >= '0' && byte_at(r) <= '9')
		r->at++;
	return r->at - from;
}

static enum json_read read_int(struct json_reader *r, struct slice digits, bool minus)
{
	int64_t i = 0;

	for (size_t k = 0; k < digits.n; k++) {
		int digit = digits.p[k] - '0';
		if (ckd_mul(&i, i, 10) || ckd_add(&i, i, minus ? -digit : digit))
			return bad(r, "an integer has more than 64 bits");
	}
	r->i = i;
	return JSON_READ_INT;
}

/* Copies the number, since strtod() needs a terminating NUL that the input may lack. */
static enum json_read read_real(struct json_reader *r, struct slice text)
{
	size_t len = r->decoded->len;

	if (!reserve(r))
		return JSON_READ_BAD;
	buf_append(r->decoded, text.p, text.n);
	r->real = strtod(buf_str(r->decoded) + len, NULL);
	buf_cut(r->decoded, len);
	return isfinite(r->real) ? JSON_READ_REAL : bad(r, "a number is too large");
}

static enum json_read read_number(struct json_reader *r)
{
	const uint8_t *from = r->json.p + r->at;
	bool minus = *from == '-', real = false;

	r->at += minus;
	bool zero = byte_at(r) == '0';
	size_t digits = count_digits(r);
	bool ok = digits == 1 || (digits > 1 && !zero);
	if (ok && byte_at(r) == '.') {
		real = true;
		r->at++;
		ok = count_digits(r) > 0;
	}
	if (ok && (byte_at(r) | 0x20) == 'e') {
		real = true;
		r->at++;
		r->at += byte_at(r) == '-' || byte_at(r) == '+';
		ok = count_digits(r) > 0;
	}
	if (!ok)
		return bad(r, "a number is invalid");
	return real ? read_real(r, slice_of(from, (size_t)(r->json.p + r->at - from)))
		    : read_int(r, slice_of(from + minus, digits), minus);
}

/* --- values --- */

static enum json_read read_word(struct json_reader *r)
{
	static const struct {
		struct slice word;
		enum json_read is;
	} words[] = {{{(const uint8_t *)"null", 4}, JSON_READ_NULL},
		     {{(const uint8_t *)"true", 4}, JSON_READ_TRUE},
		     {{(const uint8_t *)"false", 5}, JSON_READ_FALSE}};

	for (size_t i = 0; i < sizeof words / sizeof words[0]; i++) {
		size_t n = words[i].word.n;
		if (r->json.n - r->at >= n &&
		    slice_eq(words[i].word, slice_of(r->json.p + r->at, n))) {
			r->at += n;
			return words[i].is;
		}
	}
	return bad(r, r->at == r->json.n ? "unexpected end of input" : "a value is invalid");
}

static enum json_read begin(struct json_reader *r, bool object)
{
	if (r->depth == JSON_READ_DEPTH)
		return bad(r, "nested too deeply");
	r->at++;
	r->objects[r->depth++] = object;
	r->first = true;
	return object ? JSON_READ_OBJECT : JSON_READ_ARRAY;
}

static enum json_read read_value(struct json_reader *r)
{
	uint8_t c = byte_at(r);

	if (c == '{' || c == '[')
		return begin(r, c == '{');
	r->first = false;
	if (c == '"')
		return read_text(r, &r->text) ? JSON_READ_TEXT : JSON_READ_BAD;
	return c == '-' || (c >= '0' && c <= '9') ? read_number(r) : read_word(r);
}

static bool read_key(struct json_reader *r)
{
	if (byte_at(r) != '"') {
		r->why = "a key is missing";
		return false;
	}
	if (!read_text(r, &r->key))
		return false;
	skip_space(r);
	if (byte_at(r) != ':') {
		r->why = "a colon is missing";
		return false;
	}
	r->at++;
	skip_space(r);
	return true;
}

enum json_read json_next(struct json_reader *r)
{
	if (r->why)
		return JSON_READ_BAD;
	skip_space(r);
	if (r->depth == 0 && !r->first)
		return r->at == r->json.n ? JSON_READ_END
					  : bad(r, "unexpected text after the value");
	if (r->depth == 0)
		return read_value(r);
	bool object = r->objects[r->depth - 1];
	if (byte_at(r) == (object ? '}' : ']')) {
		r->at++;
		r->depth--;
		r->first = false;
		return JSON_READ_END;
	}
	if (!r->first) {
		if (byte_at(r) != ',')
			return bad(r, "a comma or closing bracket is missing");
		r->at++;
		skip_space(r);
	}
	return object && !read_key(r) ? JSON_READ_BAD : read_value(r);
}

bool json_skip(struct json_reader *r, enum json_read value)
{
	if (value == JSON_READ_OBJECT || value == JSON_READ_ARRAY) {
		unsigned inside = r->depth;
		while (r->depth >= inside && value != JSON_READ_BAD)
			value = json_next(r);
	}
	return value != JSON_READ_BAD;
}
