#include "console/testing/load/datagen/number.h"

#include <math.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

const uint64_t number_powers[20] = {
	1,
	10,
	100,
	1000,
	10000,
	100000,
	1000000,
	10000000,
	100000000,
	1000000000,
	UINT64_C(10000000000),
	UINT64_C(100000000000),
	UINT64_C(1000000000000),
	UINT64_C(10000000000000),
	UINT64_C(100000000000000),
	UINT64_C(1000000000000000),
	UINT64_C(10000000000000000),
	UINT64_C(100000000000000000),
	UINT64_C(1000000000000000000),
	UINT64_C(10000000000000000000),
};

char *number_put_count(char *to, uint64_t n)
{
	char digits[20];
	size_t i = sizeof digits;

	do
		digits[--i] = (char)('0' + n % 10);
	while (n /= 10);
	memcpy(to, digits + i, sizeof digits - i);
	return to + sizeof digits - i;
}

static uint64_t size_of(int64_t n)
{
	return n < 0 ? 0 - (uint64_t)n : (uint64_t)n;
}

char *number_put(char *to, int64_t n)
{
	if (n < 0)
		*to++ = '-';
	return number_put_count(to, size_of(n));
}

char *number_put_decimal(char *to, int64_t n, uint32_t scale)
{
	uint64_t size = size_of(n), behind = size % number_powers[scale];

	if (n < 0)
		*to++ = '-';
	to = number_put_count(to, size / number_powers[scale]);
	if (scale == 0)
		return to;
	*to++ = '.';
	for (uint32_t i = scale; i-- > 0; behind /= 10)
		to[i] = (char)('0' + behind % 10);
	return to + scale;
}

char *number_put_real(char *to, double r)
{
	static const double whole_max = 1e15;

	if (isnan(r) || isinf(r))
		return stpcpy(to, isnan(r) ? "NaN" : r > 0 ? "Infinity" : "-Infinity");
	/* Fast path for up to six decimals: if v / 10^6 == r, v's digits read back as r, since v
	 * and 10^6 are exact as doubles and the division is rounded correctly. */
	double shifted = r * 1e6;
	if (shifted > -whole_max && shifted < whole_max) {
		int64_t v = (int64_t)(shifted + (shifted < 0 ? -0.5 : 0.5));
		if ((double)v / 1e6 == r) {
			to = number_put_decimal(to, v, 6);
			while (to[-1] == '0')
				to--;
			return to[-1] == '.' ? to - 1 : to;
		}
	}
	for (int digits = 15;; digits++) {
		int n = snprintf(to, NUMBER_TEXT_MAX, "%.*g", digits, r);
		if (digits == 17 || strtod(to, NULL) == r)
			return to + n;
	}
}

char *number_put_float(char *to, float r)
{
	/* Six digits behind the point suffice for most; see above. */
	for (uint32_t scale = 0; scale <= 6 && fabsf(r) < 1e9f; scale++) {
		double power = (double)number_powers[scale];
		int64_t v = (int64_t)((double)r * power + (r < 0 ? -0.5 : 0.5));
		if ((float)((double)v / power) == r)
			return number_put_decimal(to, v, scale);
	}
	for (int digits = 6; isfinite(r); digits++) {
		int n = snprintf(to, NUMBER_TEXT_MAX, "%.*g", digits, (double)r);
		if (digits == 9 || strtof(to, NULL) == r)
			return to + n;
	}
	return number_put_real(to, (double)r);
}

/* Adds a digit unless the number becomes too large. */
static bool push(uint64_t *size, unsigned digit)
{
	if (*size > (UINT64_C(9223372036854775808) - digit) / 10)
		return false;
	*size = *size * 10 + digit;
	return true;
}

/* Splits off an exponent. Returns false if there is one, but not of digits. */
static bool read_exponent(struct slice *text, int64_t *ret_exponent)
{
	const uint8_t *mark = text->n ? memchr(text->p, 'e', text->n) : NULL;
	size_t i;

	*ret_exponent = 0;
	if (!mark && text->n)
		mark = memchr(text->p, 'E', text->n);
	if (!mark)
		return true;
	i = (size_t)(mark - text->p) + 1;
	bool minus = i < text->n && text->p[i] == '-';
	if (i < text->n && (text->p[i] == '-' || text->p[i] == '+'))
		i++;
	if (i == text->n || text->n - i > 6)
		return false;
	for (; i < text->n; i++) {
		if (text->p[i] < '0' || text->p[i] > '9')
			return false;
		*ret_exponent = *ret_exponent * 10 + text->p[i] - '0';
	}
	if (minus)
		*ret_exponent = -*ret_exponent;
	text->n = (size_t)(mark - text->p);
	return true;
}

bool number_read(struct slice text, uint32_t scale, int64_t *ret_number, int *ret_cut)
{
	uint64_t size = 0;
	int64_t places; /* how many more digits belong to the result */
	bool minus = text.n && text.p[0] == '-', point = false, any = false, cut = false;

	if (!read_exponent(&text, &places))
		return false;
	places += scale;
	for (size_t i = minus || (text.n && text.p[0] == '+'); i < text.n; i++) {
		uint8_t c = text.p[i];
		if (c == '.' && !point) {
			point = true;
			continue;
		}
		if (c < '0' || c > '9')
			return false;
		any = true;
		if (!point || places > 0) {
			if (!push(&size, c - '0'))
				return false;
			places -= point;
		} else {
			cut |= c != '0';
		}
	}
	for (; places > 0 && size > 0; places--) {
		if (!push(&size, 0))
			return false;
	}
	for (; places < 0 && size > 0; places++) {
		cut |= size % 10 != 0;
		size /= 10;
	}
	if (!any || (!minus && size > INT64_MAX))
		return false;
	*ret_number = minus ? (int64_t)(0 - size) : (int64_t)size;
	if (ret_cut)
		*ret_cut = cut ? (minus ? -1 : 1) : 0;
	return true;
}

bool number_read_real(struct slice text, double *ret_number)
{
	char copy[512], *end;

	if (text.n == 0 || text.n >= sizeof copy || memchr(text.p, 0, text.n) ||
	    strchr(" \t\n\r\v\f", text.p[0]))
		return false;
	memcpy(copy, text.p, text.n);
	copy[text.n] = 0;
	if (strpbrk(copy, "xXpP("))
		return false;
	*ret_number = strtod(copy, &end);
	return !*end;
}
