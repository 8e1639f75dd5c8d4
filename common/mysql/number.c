#include "common/mysql/number.h"

#include <float.h>
#include <inttypes.h>
#include <math.h>
#include <stdckdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* A number halfway between two doubles has at most so many significant digits. */
#define DIGITS_MAX 768
#define READ_MAX (DIGITS_MAX + 32) /* with a sign and an exponent */

static bool is_digit(uint8_t c)
{
	return c >= '0' && c <= '9';
}

static bool is_blank(uint8_t c)
{
	return c == ' ' || (c >= '\t' && c <= '\r');
}

static size_t digits_at(struct slice s, size_t at)
{
	size_t n = 0;

	while (at + n < s.n && is_digit(s.p[at + n]))
		n++;
	return n;
}

size_t number_length(struct slice s)
{
	size_t at = s.n > 0 && (*s.p == '-' || *s.p == '+');
	size_t whole = digits_at(s, at), part = 0;

	at += whole;
	if (at < s.n && s.p[at] == '.') {
		part = digits_at(s, at + 1);
		at += 1 + part;
	}
	if (whole + part == 0)
		return 0;
	if (at < s.n && (s.p[at] | 0x20) == 'e') {
		size_t sign = at + 1 < s.n && (s.p[at + 1] == '-' || s.p[at + 1] == '+');
		size_t digits = digits_at(s, at + 1 + sign);
		at += digits ? 1 + sign + digits : 0;
	}
	return at;
}

/* Writes a long number with at most DIGITS_MAX + 1 digits, so that it rounds to the same double. */
static void shorten(struct slice number, char ret_text[READ_MAX + 1])
{
	size_t at = *number.p == '-' || *number.p == '+', n = 0;
	char *digits = stpcpy(ret_text, *number.p == '-' ? "-0" : "0");
	bool fraction = false, inexact = false;
	int64_t exponent = 0;

	for (; at < number.n && (number.p[at] | 0x20) != 'e'; at++) {
		char c = (char)number.p[at];
		if (c == '.') {
			fraction = true;
		} else if (n == DIGITS_MAX) {
			inexact |= c != '0';
			exponent += !fraction;
		} else {
			digits[n] = c;
			n += n || c != '0';
			exponent -= fraction;
		}
	}
	int64_t written = at < number.n ? number_read_int(slice_from(number, at + 1)) : 0;
	if (ckd_add(&exponent, exponent - 1, written))
		exponent = written;
	snprintf(digits + n, READ_MAX - DIGITS_MAX - 1, "%de%" PRId64, inexact, exponent);
}

/* Parses the number at the start of `text`. Returns an infinity on overflow. */
static double real_of(struct slice text)
{
	char copy[READ_MAX + 1];

	while (text.n > 0 && is_blank(*text.p))
		text = slice_from(text, 1);
	size_t n = number_length(text);
	if (n == 0)
		return 0;
	if (n > READ_MAX) {
		shorten(slice_of(text.p, n), copy);
	} else {
		memcpy(copy, text.p, n);
		copy[n] = 0;
	}
	return strtod(copy, NULL);
}

double number_of_text(struct slice text)
{
	double v = real_of(text);

	return isinf(v) ? copysign(DBL_MAX, v) : v;
}

bool number_is_finite(struct slice text)
{
	return isfinite(real_of(text));
}

int64_t number_read_int(struct slice text)
{
	size_t at = 0;

	while (at < text.n && is_blank(text.p[at]))
		at++;
	bool negative;
	uint64_t v = number_from_base(slice_from(text, at), 10, &negative);
	if (negative)
		return v > (uint64_t)INT64_MAX ? INT64_MIN : -(int64_t)v;
	return (int64_t)v;
}

/* Writes the fewest significant digits that read back as `v`, and its decimal exponent. */
static size_t shortest(double v, char *ret_digits, int *ret_exponent)
{
	char text[40];
	size_t n = 0;

	for (int more = 14; more <= 16; more++) {
		snprintf(text, sizeof text, "%.*e", more, v);
		if (strtod(text, NULL) == v)
			break;
	}
	char *e = strchr(text, 'e');
	*ret_exponent = atoi(e + 1);
	for (const char *p = text; p < e; p++)
		if (is_digit((uint8_t)*p))
			ret_digits[n++] = *p;
	while (n > 1 && ret_digits[n - 1] == '0')
		n--;
	return n;
}

size_t number_text(double v, char *ret_text)
{
	char digits[24];
	int exponent;

	if (v == 0 || !isfinite(v))
		return (size_t)snprintf(ret_text, NUMBER_TEXT_MAX, "0");
	if (fabs(v) < 1e15 && v == trunc(v))
		return (size_t)snprintf(ret_text, NUMBER_TEXT_MAX, "%lld", (long long)v);
	int n = (int)shortest(fabs(v), digits, &exponent);
	const char *sign = v < 0 ? "-" : "";
	if (exponent < -15 || exponent >= 15)
		return (size_t)snprintf(ret_text, NUMBER_TEXT_MAX, "%s%c%s%.*se%d", sign, digits[0],
					n > 1 ? "." : "", n - 1, digits + 1, exponent);
	if (exponent < 0)
		return (size_t)snprintf(ret_text, NUMBER_TEXT_MAX, "%s0.%.*s%.*s", sign,
					-exponent - 1, "000000000000000", n, digits);
	return (size_t)snprintf(ret_text, NUMBER_TEXT_MAX, "%s%.*s.%.*s", sign, exponent + 1,
				digits, n - exponent - 1, digits + exponent + 1);
}

int64_t number_round(double v)
{
	double whole = round(v);

	if (whole >= 0x1p63)
		return INT64_MAX;
	return whole < -0x1p63 ? INT64_MIN : (int64_t)whole;
}

size_t number_in_base(uint64_t v, unsigned base, char *ret_text)
{
	char reversed[NUMBER_DIGITS_MAX];
	size_t n = 0;

	do {
		reversed[n++] = "0123456789ABCDEFGHIJKLMNOPQRSTUVWXYZ"[v % base];
		v /= base;
	} while (v > 0);
	for (size_t i = 0; i < n; i++)
		ret_text[i] = reversed[n - 1 - i];
	ret_text[n] = 0;
	return n;
}

uint64_t number_from_base(struct slice text, unsigned base, bool *ret_negative)
{
	uint64_t v = 0;
	size_t at = 0;

	while (at < text.n && is_blank(text.p[at]))
		at++;
	*ret_negative = at < text.n && text.p[at] == '-';
	at += at < text.n && (text.p[at] == '-' || text.p[at] == '+');
	for (; at < text.n; at++) {
		uint8_t c = text.p[at];
		unsigned digit = is_digit(c)				  ? c - (unsigned)'0'
				 : (c | 0x20) >= 'a' && (c | 0x20) <= 'z' ? (c | 0x20) - 'a' + 10u
									  : base;
		if (digit >= base)
			break;
		if (v > (UINT64_MAX - digit) / base)
			return UINT64_MAX;
		v = v * base + digit;
	}
	return v;
}

bool number_read_large(struct slice bytes, uint64_t *ret)
{
	uint64_t v = 0;

	if (bytes.n != NUMBER_LARGE_BYTES || bytes.p[0] < 0x80)
		return false;
	for (size_t i = 0; i < bytes.n; i++)
		v = v << 8 | bytes.p[i];
	*ret = v;
	return true;
}

void number_write_large(uint64_t v, uint8_t *ret_bytes)
{
	for (size_t i = 0; i < NUMBER_LARGE_BYTES; i++)
		ret_bytes[i] = (uint8_t)(v >> 8 * (NUMBER_LARGE_BYTES - 1 - i));
}

size_t number_order(struct slice text, uint8_t *ret_key)
{
	bool negative = text.n > 0 && *text.p == '-', point = false;
	size_t n = 3;
	int whole = 0;

	for (size_t i = negative; i < text.n; i++) {
		if (text.p[i] == '.') {
			point = true;
		} else if (!is_digit(text.p[i])) {
			whole += atoi((const char *)text.p + i + 1); /* behind the e */
			break;
		} else if (text.p[i] == '0' && n == 3) {
			whole -= point;
		} else if (n < NUMBER_ORDER_MAX - 1) {
			ret_key[n++] = text.p[i];
			whole += !point;
		}
	}
	while (n > 3 && ret_key[n - 1] == '0')
		n--;
	ret_key[0] = n == 3 ? 1 : 2;
	if (n == 3)
		return 1;
	ret_key[1] = (uint8_t)((unsigned)(whole + 0x4000) >> 8);
	ret_key[2] = (uint8_t)(whole + 0x4000);
	if (!negative)
		return n;
	ret_key[0] = 0;
	for (size_t i = 1; i < n; i++)
		ret_key[i] = (uint8_t)~ret_key[i];
	ret_key[n] = 0xff; /* so that -1.25 sorts before its prefix -1.2 */
	return n + 1;
}
