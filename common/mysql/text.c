#include "common/mysql/text.h"

#include "common/allowance.h"
#include "common/mysql/letters.h"
#include "common/utf8.h"

#include <ctype.h>
#include <stdio.h>
#include <string.h>

#define LIKE_STEPS_COUNTED 1024	     /* at a time */
#define LIKE_STEPS_MAX 1000000000ull /* some seconds */

/* The length of the first character; an invalid UTF-8 byte counts as a character. */
static size_t first(struct slice s, bool bytes)
{
	uint32_t c;
	size_t n = bytes || *s.p < 0x80 ? 1 : utf8_next(s, &c);

	return n ? n : 1;
}

static struct slice behind(struct slice s, size_t n)
{
	return slice_from(s, n);
}

/* The bytes of the first `chars` characters. */
static size_t bytes_of(struct slice s, int64_t chars, bool bytes)
{
	size_t at = 0;

	if (bytes)
		return chars <= 0 ? 0 : (uint64_t)chars < s.n ? (size_t)chars : s.n;
	for (; chars > 0 && at < s.n; chars--)
		at += first(behind(s, at), false);
	return at;
}

int64_t text_length(struct slice text, bool bytes)
{
	int64_t n = 0;

	if (bytes)
		return (int64_t)text.n;
	for (size_t at = 0; at < text.n; n++)
		at += first(behind(text, at), false);
	return n;
}

struct slice text_part(struct slice text, int64_t from, int64_t length, bool bytes)
{
	if (from < 0)
		from += text_length(text, bytes) + 1;
	if (from < 1 || length < 1)
		return slice_of(text.p, 0);
	struct slice rest = behind(text, bytes_of(text, from - 1, bytes));
	return slice_of(rest.p, bytes_of(rest, length, bytes));
}

struct slice text_left(struct slice text, int64_t length, bool bytes)
{
	return slice_of(text.p, bytes_of(text, length, bytes));
}

struct slice text_right(struct slice text, int64_t length, bool bytes)
{
	int64_t all = text_length(text, bytes);

	return behind(text, bytes_of(text, length < 0 ? all : all - length, bytes));
}

static const uint8_t *search(struct slice text, struct slice what)
{
	if (what.n == 0)
		return text.p;
	return text.n ? memmem(text.p, text.n, what.p, what.n) : NULL;
}

int64_t text_find(struct slice text, struct slice what, int64_t from, bool bytes)
{
	if (from < 1)
		return 0;
	size_t skipped = bytes_of(text, from - 1, bytes);
	if (from > 1 && (skipped == text.n || what.n == 0) && text_length(text, bytes) < from)
		return 0;
	const uint8_t *found = search(behind(text, skipped), what);
	if (!found)
		return 0;
	return text_length(slice_of(text.p, (size_t)(found - text.p)), bytes) + 1;
}

static int64_t occurrences(struct slice text, struct slice what)
{
	int64_t n = 0;

	for (const uint8_t *p; (p = search(text, what)); n++)
		text = behind(text, (size_t)(p - text.p) + what.n);
	return n;
}

struct slice text_after(struct slice text, struct slice separator, int64_t count)
{
	if (separator.n == 0)
		return slice_of(text.p, 0);
	for (size_t end = text.n; end >= separator.n && allowance_spend(separator.n);) {
		bool found = memcmp(text.p + end - separator.n, separator.p, separator.n) == 0;
		if (found && ++count == 0)
			return slice_from(text, end);
		end -= found ? separator.n : 1;
	}
	return text;
}

struct slice text_before(struct slice text, struct slice separator, int64_t count)
{
	struct slice rest = text;

	if (separator.n == 0 || count == 0)
		return slice_of(text.p, 0);
	int64_t all = occurrences(text, separator);
	if (count > all || count < -all)
		return text;
	int64_t skip = count > 0 ? count : all + count + 1;
	const uint8_t *found = text.p;
	for (; skip > 0; skip--) {
		found = search(rest, separator);
		rest = behind(rest, (size_t)(found - rest.p) + separator.n);
	}
	return count > 0 ? slice_of(text.p, (size_t)(found - text.p)) : rest;
}

struct slice text_trim(struct slice text, struct slice what, bool left, bool right)
{
	size_t n = what.n;

	if (n == 0)
		return text;
	while (left && text.n >= n && memcmp(text.p, what.p, n) == 0)
		text = behind(text, n);
	while (right && text.n >= n && memcmp(text.p + text.n - n, what.p, n) == 0)
		text.n -= n;
	return text;
}

void text_replace(struct slice text, struct slice what, struct slice with, struct buf *b)
{
	const uint8_t *found;

	while (what.n > 0 && buf_ok(b) && (found = search(text, what))) {
		size_t before = (size_t)(found - text.p);
		buf_append(b, text.p, before);
		buf_append(b, with.p, with.n);
		text = behind(text, before + what.n);
	}
	buf_append(b, text.p, text.n);
}

void text_insert(struct slice text, int64_t from, int64_t length, struct slice with, bool bytes,
		 struct buf *b)
{
	if (from < 1 || from > text_length(text, bytes)) {
		buf_append(b, text.p, text.n);
		return;
	}
	size_t before = bytes_of(text, from - 1, bytes);
	struct slice rest = behind(text, before);
	size_t gone = length < 0 ? rest.n : bytes_of(rest, length, bytes);
	buf_append(b, text.p, before);
	buf_append(b, with.p, with.n);
	buf_append(b, rest.p + gone, rest.n - gone);
}

void text_reverse(struct slice text, bool bytes, struct buf *b)
{
	uint8_t *to = text.n ? buf_reserve(b, text.n) : NULL;

	if (!to)
		return;
	b->len += text.n;
	to += text.n;
	while (text.n > 0) {
		size_t n = first(text, bytes);
		to -= n;
		memcpy(to, text.p, n);
		text = behind(text, n);
	}
}

bool text_pad(struct slice text, int64_t length, struct slice with, bool left, bool bytes,
	      struct buf *b)
{
	int64_t missing = length - text_length(text, bytes), unit = text_length(with, bytes);

	if (missing <= 0) {
		struct slice s = text_left(text, length, bytes);
		buf_append(b, s.p, s.n);
		return true;
	}
	if (unit == 0)
		return false;
	if (!left)
		buf_append(b, text.p, text.n);
	for (; missing >= unit && buf_ok(b); missing -= unit)
		buf_append(b, with.p, with.n);
	buf_append(b, with.p, bytes_of(with, missing, bytes));
	if (left)
		buf_append(b, text.p, text.n);
	return true;
}

void text_soundex(struct slice text, struct buf *b)
{
	/* 0: a vowel, which is skipped but does not separate equal codes */
	static const char codes[] = "01230120022455012623010202";
	char last = 0;
	size_t begin = b->len;

	for (uint32_t c = 0; text.n > 0;) {
		size_t n = utf8_next(text, &c);
		uint32_t of_alphabet = n > 0 ? (c | 0x20) - 'a' : 26;
		bool letter = n > 0 && (c >= 0x80 || of_alphabet < 26);
		char code = of_alphabet < 26 ? codes[of_alphabet] : '0';
		if (letter && b->len == begin) {
			char capital = (char)toupper((int)(c & 0x7f));
			buf_append(b, c < 0x80 ? (const void *)&capital : text.p, n);
			last = code;
		} else if (letter && code != '0' && code != last) {
			buf_append(b, &code, 1);
			last = code;
		}
		text = behind(text, n ? n : 1);
	}
	struct slice made = slice_of(b->data ? b->data + begin : NULL, b->len - begin);
	for (int64_t n = text_length(made, false); n > 0 && n < 4; n++)
		buf_append(b, "0", 1);
}

void text_quote(struct slice text, struct buf *b)
{
	buf_append(b, "'", 1);
	for (size_t i = 0; i < text.n; i++) {
		uint8_t c = text.p[i];
		if (c == '\'' || c == '\\')
			buf_append(b, "\\", 1);
		if (c == 0 || c == 26)
			buf_append(b, c ? "\\Z" : "\\0", 2);
		else
			buf_append(b, &c, 1);
	}
	buf_append(b, "'", 1);
}

void text_natural_key(struct slice text, struct buf *b)
{
	for (size_t at = 0, end; at < text.n; at = end) {
		for (end = at; end < text.n && text.p[end] >= '0' && text.p[end] <= '9';)
			end++;
		if (end == at) {
			buf_append(b, text.p + end++, 1);
			continue;
		}
		while (at + 1 < end && text.p[at] == '0')
			at++;
		/* A prefix makes longer numbers sort later. It encodes `more` as more / 9 nines and
		 * the digit more % 9; from 27 on, as 9990, its own digit count less one, and its
		 * digits. */
		size_t more = end - at - 1;
		if (more < 27)
			buf_printf(b, "%.*s%zu", (int)(more / 9), "99", more % 9);
		else
			buf_printf(b, "9990%d%zu", snprintf(NULL, 0, "%zu", more) - 1, more);
		buf_append(b, text.p + at, end - at);
	}
}

int text_compare(struct slice a, struct slice b)
{
	size_t least = a.n < b.n ? a.n : b.n;
	int order = least ? memcmp(a.p, b.p, least) : 0;

	for (size_t i = least; i < a.n && !order; i++)
		order = a.p[i] - ' ';
	for (size_t i = least; i < b.n && !order; i++)
		order = ' ' - b.p[i];
	return (order > 0) - (order < 0);
}

int64_t text_in_list(struct slice what, struct slice list)
{
	if (list.n == 0)
		return 0;
	for (int64_t at = 1;; at++) {
		const uint8_t *comma = list.n ? memchr(list.p, ',', list.n) : NULL;
		size_t n = comma ? (size_t)(comma - list.p) : list.n;
		if (slice_eq(slice_of(list.p, n), what))
			return at;
		if (!comma)
			return 0;
		list = behind(list, n + 1);
	}
}

/* --- LIKE --- */

static uint32_t take(struct slice *s, bool fold)
{
	uint32_t c;
	size_t n = utf8_next(*s, &c);

	if (n == 0) {
		c = 0x110000u + *s->p;
		n = 1;
	}
	*s = behind(*s, n);
	return fold ? letters_fold(c) : c;
}

/* After a mismatch, backtracks only to the last % and lets it match one more character. Retrying an
 * earlier % could find nothing more. */
int text_like(struct slice text, struct slice pattern, uint32_t escape, enum weights w)
{
	struct slice retry_text = {0}, retry_pattern = {0};
	bool can_retry = false, fold = w == WEIGHTS_NONE;

	for (uint64_t steps = 0; steps < LIKE_STEPS_MAX; steps++) {
		if (steps % LIKE_STEPS_COUNTED == LIKE_STEPS_COUNTED - 1 &&
		    !allowance_spend(8 * LIKE_STEPS_COUNTED))
			break;
		struct slice p = pattern;
		uint32_t c = p.n ? take(&p, fold) : 0;
		bool plain = p.n > 0 && escape && c == (fold ? letters_fold(escape) : escape);
		if (plain)
			c = take(&p, fold);
		if (pattern.n > 0 && !plain && c == '%') {
			if (p.n == 0)
				return 1;
			pattern = retry_pattern = p;
			retry_text = text;
			can_retry = true;
			continue;
		}
		if (text.n == 0 && pattern.n == 0)
			return 1;
		if (text.n > 0 && pattern.n > 0) {
			uint32_t t = take(&text, fold);
			if (t == c || (c == '_' && !plain) ||
			    (w > WEIGHTS_CODE_POINTS && weights_match(w, t, c))) {
				pattern = p;
				continue;
			}
		}
		if (!can_retry || retry_text.n == 0)
			return 0;
		take(&retry_text, false);
		text = retry_text;
		pattern = retry_pattern;
	}
	return -1;
}
