#include "common/buf.h"

#include "common/large.h"

#include <assert.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define DOUBLED_BYTES 65536 /* the capacity doubles below this size, then grows by half */

bool slice_eq(struct slice a, struct slice b)
{
	return a.n == b.n && (a.n == 0 || memcmp(a.p, b.p, a.n) == 0);
}

bool slice_begins(struct slice s, const char *prefix)
{
	return s.n >= strlen(prefix) && memcmp(s.p, prefix, strlen(prefix)) == 0;
}

bool slice_begins_nocase(struct slice s, const char *prefix)
{
	return s.n >= strlen(prefix) && slice_is(slice_of(s.p, strlen(prefix)), prefix);
}

bool slice_continues_nocase(struct slice s, const char *prefix)
{
	return s.n > strlen(prefix) && slice_begins_nocase(s, prefix);
}

bool slice_is(struct slice s, const char *word)
{
	return slice_eq_nocase(s, slice_str(word));
}

bool slice_ends(struct slice s, const char *suffix)
{
	return s.n >= strlen(suffix) && slice_begins(slice_from(s, s.n - strlen(suffix)), suffix);
}

bool slice_has(struct slice s, const char *part)
{
	return s.n && memmem(s.p, s.n, part, strlen(part));
}

bool slice_take(struct slice *s, const char *prefix)
{
	bool begins = slice_begins(*s, prefix);

	*s = slice_from(*s, begins ? strlen(prefix) : 0);
	return begins;
}

bool slice_is_ascii(struct slice s)
{
	uint64_t all = 0, eight;
	size_t i = 0;

	for (; s.n - i >= sizeof eight; i += sizeof eight) {
		memcpy(&eight, s.p + i, sizeof eight);
		all |= eight;
	}
	for (; i < s.n; i++)
		all |= s.p[i];
	return !(all & 0x8080808080808080);
}

size_t slice_before_quote(struct slice s, uint8_t quote)
{
	const uint8_t *close = s.n ? memchr(s.p, quote, s.n) : NULL;
	size_t n = close ? (size_t)(close - s.p) : s.n;
	const uint8_t *backslash = n ? memchr(s.p, '\\', n) : NULL;

	return backslash ? (size_t)(backslash - s.p) : n;
}

void buf_init(struct buf *b, size_t max_bytes)
{
	*b = (struct buf){.max = max_bytes};
}

void buf_done(struct buf *b)
{
	free(b->data);
	*b = (struct buf){.max = b->max};
}

void buf_clear(struct buf *b)
{
	b->len = 0;
	b->failed = false;
}

void buf_trim(struct buf *b, size_t keep_bytes)
{
	if (b->cap > keep_bytes)
		buf_done(b);
	else
		buf_clear(b);
}

uint8_t *buf_reserve(struct buf *b, size_t n)
{
	if (b->failed)
		return NULL;
	if (n <= b->cap - b->len)
		return b->data + b->len;
	if (n > b->max - b->len) {
		b->failed = true;
		return NULL;
	}
	size_t want = b->len + n;
	size_t cap = b->cap < 128 ? 128 : b->cap + (b->cap < DOUBLED_BYTES ? b->cap : b->cap / 2);
	if (cap < want)
		cap = want;
	if (cap > b->max)
		cap = b->max;
	uint8_t *data = realloc(b->data, cap);
	if (!data) {
		b->failed = true;
		return NULL;
	}
	b->data = data;
	b->cap = cap;
	return b->data + b->len;
}

void buf_append(struct buf *b, const void *p, size_t n)
{
	bool fits = n <= b->cap - b->len && !b->failed;

	if (n && (fits || buf_reserve(b, n))) {
		b->len += n;
		memcpy(b->data + b->len - n, p, n);
	}
}

void buf_put_text(struct buf *b, const char *text)
{
	buf_append(b, text, strlen(text));
}

void buf_put_number(struct buf *b, uint64_t number)
{
	char digits[20], *at = digits + sizeof digits;

	do
		*--at = (char)('0' + number % 10);
	while (number /= 10);
	buf_append(b, at, (size_t)(digits + sizeof digits - at));
}

void buf_vprintf(struct buf *b, const char *fmt, va_list ap)
{
	/* Mostly there is room enough already. */
	char *to = (char *)buf_reserve(b, 1);
	size_t room = b->cap - b->len;
	va_list again;

	if (!to)
		return;
	va_copy(again, ap);
	int n = vsnprintf(to, room, fmt, ap);
	if (n >= 0 && (size_t)n >= room) {
		to = (char *)buf_reserve(b, (size_t)n + 1);
		if (to)
			vsnprintf(to, (size_t)n + 1, fmt, again);
	}
	if (n >= 0 && to)
		b->len += (size_t)n;
	va_end(again);
}

void buf_printf(struct buf *b, const char *fmt, ...)
{
	va_list ap;

	va_start(ap, fmt);
	buf_vprintf(b, fmt, ap);
	va_end(ap);
}

void buf_put_hex(struct buf *b, struct slice s)
{
	static const char digits[] = "0123456789abcdef";
	uint8_t *to = buf_reserve(b, 2 * s.n);

	if (!to)
		return;
	for (size_t i = 0; i < s.n; i++) {
		*to++ = (uint8_t)digits[s.p[i] >> 4];
		*to++ = (uint8_t)digits[s.p[i] & 15];
	}
	b->len += 2 * s.n;
}

int hex_digit(int c)
{
	return c >= '0' && c <= '9'			? c - '0'
	       : (c | 0x20) >= 'a' && (c | 0x20) <= 'f' ? (c | 0x20) - 'a' + 10
							: -1;
}

void buf_put_quoted(struct buf *b, char quote, struct slice s)
{
	buf_append(b, &quote, 1);
	for (size_t i = 0; i < s.n; i++) {
		if (s.p[i] == (uint8_t)quote)
			buf_append(b, &quote, 1);
		buf_append(b, s.p + i, 1);
	}
	buf_append(b, &quote, 1);
}

void buf_cut(struct buf *b, size_t len)
{
	assert(len <= b->len);
	b->len = len;
}

const char *buf_str(struct buf *b)
{
	uint8_t *end = buf_reserve(b, 1);

	if (!end)
		return "";
	*end = 0;
	return (const char *)b->data;
}

struct blob *blob_new(const void *p, uint32_t size_bytes)
{
	size_t n = sizeof(struct blob) + size_bytes;
	struct blob *b = n < LARGE_BYTES_LEAST ? malloc(n) : large_new(n);

	if (!b)
		return NULL;
	atomic_init(&b->refs, 1);
	b->size_bytes = b->room_bytes = size_bytes;
	if (p && size_bytes)
		memcpy(b->data, p, size_bytes);
	return b;
}

struct blob *blob_ref(struct blob *b)
{
	atomic_fetch_add_explicit(&b->refs, 1, memory_order_relaxed);
	return b;
}

void blob_unref(struct blob *b)
{
	if (!b || atomic_fetch_sub_explicit(&b->refs, 1, memory_order_acq_rel) != 1)
		return;
	size_t n = sizeof *b + b->room_bytes;
	if (n < LARGE_BYTES_LEAST)
		free(b);
	else
		large_free(b, n);
}

void slice_copy(struct slice s, char *ret_text, size_t size)
{
	size_t n = s.n < size ? s.n : size - 1;

	if (n)
		memmove(ret_text, s.p, n);
	ret_text[n] = 0;
}

bool slice_eq_nocase(struct slice a, struct slice b)
{
	return a.n == b.n && (!a.n || strncasecmp((const char *)a.p, (const char *)b.p, a.n) == 0);
}

int slice_compare(struct slice a, struct slice b)
{
	size_t least = a.n < b.n ? a.n : b.n;
	int order = least ? memcmp(a.p, b.p, least) : 0;

	return order ? order : (a.n > b.n) - (a.n < b.n);
}
