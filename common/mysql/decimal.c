#include "common/mysql/decimal.h"

#include <math.h>
#include <stdlib.h>
#include <string.h>

#define LIMB 1000000000u
#define LIMB_DIGITS 9
#define WIDE_LIMBS 4 /* fit into 128 bits */

static const uint32_t tens[LIMB_DIGITS + 1] = {1,      10,	100,	  1000,	     10000,
					       100000, 1000000, 10000000, 100000000, LIMB};

/* --- magnitudes: arrays of limbs --- */

static unsigned used_limbs(const uint32_t *m)
{
	unsigned n = DECIMAL_LIMBS;

	while (n >= 6 && !(m[n - 1] | m[n - 2] | m[n - 3] | m[n - 4] | m[n - 5] | m[n - 6]))
		n -= 6;
	while (n > 0 && m[n - 1] == 0)
		n--;
	return n;
}

static unsigned digits_of(const uint32_t *m)
{
	unsigned n = used_limbs(m), top = 0;

	if (n == 0)
		return 0;
	while (top < LIMB_DIGITS && m[n - 1] >= tens[top])
		top++;
	return (n - 1) * LIMB_DIGITS + top;
}

/* m = m * by + plus; false: too large */
static bool scale_up(uint32_t *m, uint32_t by, uint32_t plus)
{
	uint64_t carry = plus;

	for (unsigned i = 0, n = used_limbs(m); i < n || (carry && i < DECIMAL_LIMBS); i++) {
		carry += (uint64_t)m[i] * by;
		m[i] = (uint32_t)(carry % LIMB);
		carry /= LIMB;
	}
	return carry == 0;
}

/* Returns the rest. */
static uint32_t scale_down(uint32_t *m, uint32_t by)
{
	uint64_t rest = 0;

	for (unsigned i = used_limbs(m); i-- > 0;) {
		rest = rest * LIMB + m[i];
		m[i] = (uint32_t)(rest / by);
		rest %= by;
	}
	return (uint32_t)rest;
}

static bool times_ten_to(uint32_t *m, unsigned n)
{
	for (unsigned step; n > 0; n -= step) {
		step = n < LIMB_DIGITS ? n : LIMB_DIGITS;
		if (!scale_up(m, tens[step], 0))
			return false;
	}
	return true;
}

static int compare(const uint32_t *a, const uint32_t *b)
{
	for (unsigned i = DECIMAL_LIMBS; i-- > 0;)
		if (a[i] != b[i])
			return a[i] < b[i] ? -1 : 1;
	return 0;
}

static bool add(uint32_t *a, const uint32_t *b)
{
	uint32_t carry = 0;

	for (unsigned i = 0; i < DECIMAL_LIMBS; i++) {
		uint32_t sum = a[i] + b[i] + carry;
		carry = sum >= LIMB;
		a[i] = carry ? sum - LIMB : sum;
	}
	return carry == 0;
}

/* a must not be less than b. */
static void subtract(uint32_t *a, const uint32_t *b)
{
	uint32_t borrow = 0;

	for (unsigned i = 0; i < DECIMAL_LIMBS; i++) {
		uint32_t less = b[i] + borrow;
		borrow = a[i] < less;
		a[i] = borrow ? a[i] + LIMB - less : a[i] - less;
	}
}

static unsigned __int128 wide(const uint32_t *m)
{
	unsigned __int128 v = 0;

	for (unsigned i = WIDE_LIMBS; i-- > 0;)
		v = v * LIMB + m[i];
	return v;
}

static void from_wide(uint32_t *m, unsigned __int128 v)
{
	memset(m, 0, DECIMAL_LIMBS * sizeof *m);
	for (unsigned i = 0; v > 0; i++, v /= LIMB)
		m[i] = (uint32_t)(v % LIMB);
}

/* a becomes the quotient, ret_rest the rest; b is not zero. */
static void divide(uint32_t *a, const uint32_t *b, uint32_t *ret_rest)
{
	uint32_t quotient[DECIMAL_LIMBS] = {0};

	if (used_limbs(a) <= WIDE_LIMBS && used_limbs(b) <= WIDE_LIMBS) {
		unsigned __int128 x = wide(a), y = wide(b);
		from_wide(a, x / y);
		from_wide(ret_rest, x % y);
		return;
	}
	memset(ret_rest, 0, sizeof quotient);
	for (unsigned i = digits_of(a); i-- > 0;) {
		uint32_t digit = a[i / LIMB_DIGITS] / tens[i % LIMB_DIGITS] % 10, times = 0;
		scale_up(ret_rest, 10, digit);
		for (; compare(ret_rest, b) >= 0; times++)
			subtract(ret_rest, b);
		scale_up(quotient, 10, times);
	}
	memcpy(a, quotient, sizeof quotient);
}

/* --- numbers --- */

bool decimal_is_zero(const struct decimal *a)
{
	return used_limbs(a->limbs) == 0;
}

/* Checks the bounds, and that there is no negative zero. */
static bool finish(struct decimal *d, struct decimal *ret)
{
	unsigned n = used_limbs(d->limbs);

	if (n * LIMB_DIGITS > DECIMAL_DIGITS_MAX + d->scale &&
	    digits_of(d->limbs) > DECIMAL_DIGITS_MAX + d->scale)
		return false;
	d->negative &= n > 0;
	*ret = *d;
	return true;
}

bool decimal_rescale(const struct decimal *a, int scale, enum decimal_rounding how,
		     struct decimal *ret)
{
	struct decimal d = *a;
	int drop = (int)d.scale - scale;

	if (scale > DECIMAL_SCALE_MAX)
		return false;
	d.scale = scale > 0 ? (unsigned)scale : 0;
	if (drop <= 0)
		return times_ten_to(d.limbs, (unsigned)-drop) && finish(&d, ret);
	uint32_t last = 0, rest = 0;
	if (drop > DECIMAL_LIMBS * LIMB_DIGITS) {
		rest = !decimal_is_zero(&d);
		memset(d.limbs, 0, sizeof d.limbs);
		drop = 1;
	} else {
		for (int left = drop - 1; left > 0; left -= LIMB_DIGITS)
			rest |= scale_down(d.limbs, tens[left < LIMB_DIGITS ? left : LIMB_DIGITS]);
		last = scale_down(d.limbs, 10);
	}
	bool away = how == DECIMAL_ROUND   ? last >= 5
		    : how == DECIMAL_CEIL  ? !d.negative && (last || rest)
		    : how == DECIMAL_FLOOR ? d.negative && (last || rest)
					   : false;
	if (away)
		scale_up(d.limbs, 1, 1);
	if (scale < 0 && !times_ten_to(d.limbs, (unsigned)-scale))
		return decimal_is_zero(&d) && finish(&d, ret);
	return finish(&d, ret);
}

/* Finishes an operation, rounding its result to at most DECIMAL_SCALE_MAX fractional digits. */
static bool settle(struct decimal *d, struct decimal *ret)
{
	if (d->scale > DECIMAL_SCALE_MAX)
		return decimal_rescale(d, DECIMAL_SCALE_MAX, DECIMAL_ROUND, ret);
	return finish(d, ret);
}

struct decimal decimal_of_unsigned(uint64_t v)
{
	struct decimal d = {.scale = 0};

	for (unsigned i = 0; v > 0; i++, v /= LIMB)
		d.limbs[i] = (uint32_t)(v % LIMB);
	return d;
}

struct decimal decimal_of_int(int64_t v)
{
	struct decimal d = decimal_of_unsigned(v < 0 ? 0 - (uint64_t)v : (uint64_t)v);

	d.negative = v < 0;
	return d;
}

static bool is_digit(uint8_t c)
{
	return c >= '0' && c <= '9';
}

/* Takes digits; those that no longer fit are only counted. */
static size_t take_digits(struct slice text, size_t at, struct decimal *d, int *exponent,
			  bool behind_point)
{
	for (; at < text.n && is_digit(text.p[at]); at++) {
		if (digits_of(d->limbs) < DECIMAL_DIGITS_MAX + DECIMAL_SCALE_MAX) {
			scale_up(d->limbs, 10, text.p[at] - '0');
			*exponent -= behind_point;
		} else {
			*exponent += !behind_point;
		}
	}
	return at;
}

static size_t skip_digits(struct slice text, size_t at)
{
	while (at < text.n && is_digit(text.p[at]))
		at++;
	return at;
}

/* Converts `digits` digits, which must fit, to limbs. Skips a decimal point. */
static void fill_limbs(struct slice text, size_t digits, uint32_t *limbs)
{
	uint32_t limb = 0, left = (uint32_t)((digits + LIMB_DIGITS - 1) % LIMB_DIGITS) + 1;

	limbs += (digits + LIMB_DIGITS - 1) / LIMB_DIGITS;
	for (size_t i = 0; i < text.n; i++) {
		if (text.p[i] == '.')
			continue;
		limb = limb * 10 + text.p[i] - '0';
		if (--left == 0) {
			*--limbs = limb;
			limb = 0;
			left = LIMB_DIGITS;
		}
	}
}

/* Adds an exponent such as "e-5" to *exponent. Returns its end, or `at` if there is none. */
static size_t take_exponent(struct slice text, size_t at, int *exponent)
{
	size_t begin = at;
	int value = 0;

	if (at >= text.n || (text.p[at] | 0x20) != 'e')
		return begin;
	at++;
	bool minus = at < text.n && text.p[at] == '-';
	at += at < text.n && (text.p[at] == '-' || text.p[at] == '+');
	if (at >= text.n || !is_digit(text.p[at]))
		return begin;
	for (; at < text.n && is_digit(text.p[at]); at++)
		value = value < 10000 ? value * 10 + text.p[at] - '0' : value;
	*exponent += minus ? -value : value;
	return at;
}

static size_t read_number(struct slice text, struct decimal *ret, bool *ret_fits)
{
	struct decimal d = {.scale = 0};
	size_t at = 0;
	int exponent = 0;

	while (at < text.n && (text.p[at] == ' ' || (text.p[at] >= '\t' && text.p[at] <= '\r')))
		at++;
	d.negative = at < text.n && text.p[at] == '-';
	at += at < text.n && (text.p[at] == '-' || text.p[at] == '+');
	size_t begin = at;
	at = skip_digits(text, at);
	bool point = at < text.n && text.p[at] == '.';
	size_t after = point ? skip_digits(text, at + 1) : at, digits = after - begin - point;
	if (digits == 0)
		return 0;
	if (digits <= DECIMAL_DIGITS_MAX + DECIMAL_SCALE_MAX) {
		fill_limbs(slice_of(text.p + begin, after - begin), digits, d.limbs);
		exponent = -(int)(after - at - point);
	} else {
		take_digits(text, begin, &d, &exponent, false);
		take_digits(text, at + point, &d, &exponent, true);
	}
	at = take_exponent(text, after, &exponent);
	d.scale = exponent < 0 ? (unsigned)-exponent : 0;
	*ret_fits =
		(exponent <= 0 || decimal_is_zero(&d) ||
		 (exponent <= DECIMAL_DIGITS_MAX && times_ten_to(d.limbs, (unsigned)exponent))) &&
		settle(&d, ret);
	return at;
}

size_t decimal_read(struct slice text, struct decimal *ret)
{
	bool fits = false;
	size_t n = read_number(text, ret, &fits);

	return fits ? n : 0;
}

struct decimal decimal_largest(unsigned digits, unsigned scale)
{
	char nines[DECIMAL_DIGITS_MAX];
	struct decimal d = {.scale = 0};

	memset(nines, '9', sizeof nines);
	decimal_read(slice_of(nines, digits < sizeof nines ? digits : sizeof nines), &d);
	d.scale = scale;
	return d;
}

size_t decimal_read_capped(struct slice text, struct decimal *ret, bool *ret_capped)
{
	bool fits = false;
	size_t n = read_number(text, ret, &fits), sign = 0;

	*ret_capped = n && !fits;
	if (*ret_capped) {
		while (text.p[sign] <= ' ')
			sign++;
		*ret = decimal_largest(DECIMAL_DIGITS_MAX, 0);
		ret->negative = text.p[sign] == '-';
	}
	return n;
}

static const double powers[] = {1e0, 1e1, 1e2,	1e3,  1e4,  1e5,  1e6,	1e7,
				1e8, 1e9, 1e10, 1e11, 1e12, 1e13, 1e14, 1e15};

bool decimal_as_double(const struct decimal *a, double *ret)
{
	unsigned zeros = 0, digits = digits_of(a->limbs);
	const uint32_t *limb = a->limbs;

	for (; digits && *limb == 0; limb++)
		zeros += LIMB_DIGITS;
	for (uint32_t v = *limb; v && v % 10 == 0; v /= 10)
		zeros++;
	zeros = zeros < a->scale && digits ? zeros : a->scale;
	if (digits > zeros + 15 || a->scale > zeros + 15)
		return false;

	struct decimal d = *a;
	for (unsigned left = zeros, n; left; left -= n) {
		n = left < LIMB_DIGITS ? left : LIMB_DIGITS;
		scale_down(d.limbs, tens[n]);
	}
	double size = (double)((uint64_t)d.limbs[1] * LIMB + d.limbs[0]) / powers[a->scale - zeros];
	*ret = a->negative ? -size : size;
	return true;
}

bool decimal_of_double(double v, struct decimal *ret)
{
	double size = fabs(v);

	/* Both the whole number and the power of ten are exact, so their quotient is the double
	 * nearest to the decimal. */
	for (unsigned scale = 0; scale < sizeof powers / sizeof powers[0]; scale++) {
		double whole = nearbyint(size * powers[scale]);
		if (!(whole < 1e15))
			return false;
		if (whole / powers[scale] != size)
			continue;
		*ret = decimal_of_unsigned((uint64_t)whole);
		ret->scale = scale;
		ret->negative = v < 0;
		return true;
	}
	return false;
}

static bool align(struct decimal *a, struct decimal *b)
{
	struct decimal *less = a->scale < b->scale ? a : b;
	unsigned scale = a->scale > b->scale ? a->scale : b->scale, more = scale - less->scale;

	less->scale = scale;
	return times_ten_to(less->limbs, more);
}

bool decimal_add(const struct decimal *a, const struct decimal *b, struct decimal *ret)
{
	struct decimal x = *a, y = *b;

	if (!align(&x, &y))
		return false;
	if (x.negative == y.negative)
		return add(x.limbs, y.limbs) && finish(&x, ret);
	if (compare(x.limbs, y.limbs) < 0) {
		subtract(y.limbs, x.limbs);
		return finish(&y, ret);
	}
	subtract(x.limbs, y.limbs);
	return finish(&x, ret);
}

bool decimal_subtract(const struct decimal *a, const struct decimal *b, struct decimal *ret)
{
	struct decimal minus = *b;

	minus.negative = !minus.negative;
	return decimal_add(a, &minus, ret);
}

bool decimal_multiply(const struct decimal *a, const struct decimal *b, struct decimal *ret)
{
	struct decimal d = {.negative = a->negative != b->negative, .scale = a->scale + b->scale};
	unsigned a_n = used_limbs(a->limbs), b_n = used_limbs(b->limbs);

	if (a_n + b_n > DECIMAL_LIMBS)
		return false;
	for (unsigned i = 0; i < a_n; i++) {
		uint64_t carry = 0;
		for (unsigned j = 0; j < b_n || carry; j++) {
			carry += d.limbs[i + j] +
				 (uint64_t)a->limbs[i] * (j < b_n ? b->limbs[j] : 0);
			d.limbs[i + j] = (uint32_t)(carry % LIMB);
			carry /= LIMB;
		}
	}
	return settle(&d, ret);
}

bool decimal_divide(const struct decimal *a, const struct decimal *b, unsigned scale,
		    enum decimal_rounding how, struct decimal *ret)
{
	struct decimal d = *a;
	uint32_t rest[DECIMAL_LIMBS];

	if (scale > DECIMAL_SCALE_MAX)
		scale = DECIMAL_SCALE_MAX;
	/* One digit more than wanted, to round by. */
	int more = (int)(scale + 1 + b->scale) - (int)a->scale;
	if (decimal_is_zero(b) || (more > 0 && !times_ten_to(d.limbs, (unsigned)more)))
		return false;
	for (; more < 0; more++)
		scale_down(d.limbs, 10);
	divide(d.limbs, b->limbs, rest);
	d.negative = a->negative != b->negative;
	d.scale = scale + 1;
	return decimal_rescale(&d, (int)scale, how, ret);
}

bool decimal_divide_whole(const struct decimal *a, const struct decimal *b,
			  struct decimal *ret_quotient, struct decimal *ret_rest)
{
	struct decimal x = *a, y = *b, rest = {.negative = a->negative};

	if (decimal_is_zero(b) || !align(&x, &y))
		return false;
	rest.scale = x.scale;
	divide(x.limbs, y.limbs, rest.limbs);
	x.scale = 0;
	x.negative = a->negative != b->negative;
	return (!ret_quotient || finish(&x, ret_quotient)) &&
	       (!ret_rest || finish(&rest, ret_rest));
}

int decimal_compare(const struct decimal *a, const struct decimal *b)
{
	struct decimal x = *a, y = *b;

	if (x.negative != y.negative)
		return x.negative ? -1 : 1;
	int order = align(&x, &y) ? compare(x.limbs, y.limbs) : a->scale < b->scale ? 1 : -1;
	return x.negative ? -order : order;
}

uint64_t decimal_unsigned(const struct decimal *a, bool *ret_cut)
{
	struct decimal d;
	bool fits = decimal_rescale(a, 0, DECIMAL_ROUND, &d) && !d.negative;

	*ret_cut = !fits || used_limbs(d.limbs) > WIDE_LIMBS || wide(d.limbs) > UINT64_MAX;
	if (*ret_cut)
		return a->negative ? 0 : UINT64_MAX;
	return (uint64_t)wide(d.limbs);
}

int64_t decimal_int(const struct decimal *a, bool *ret_cut)
{
	struct decimal size = *a;

	size.negative = false;
	uint64_t v = decimal_unsigned(&size, ret_cut), most = (uint64_t)INT64_MAX + a->negative;
	*ret_cut |= v > most;
	if (*ret_cut)
		return a->negative ? INT64_MIN : INT64_MAX;
	return a->negative ? (int64_t)(0 - v) : (int64_t)v;
}

double decimal_double(const struct decimal *a)
{
	char text[DECIMAL_TEXT_MAX + DECIMAL_LIMBS * LIMB_DIGITS];
	double v;

	if (decimal_as_double(a, &v))
		return v;
	decimal_text(a, text);
	return strtod(text, NULL);
}

size_t decimal_text(const struct decimal *a, char *ret_text)
{
	unsigned digits = digits_of(a->limbs);
	char *to = ret_text;

	if (digits <= a->scale)
		digits = a->scale + 1;
	if (a->negative)
		*to++ = '-';
	char *end = to += digits + (a->scale > 0);
	*end = 0;
	for (uint32_t i = 0, limb = 0; i < digits; i++, limb /= 10) {
		if (i % LIMB_DIGITS == 0)
			limb = a->limbs[i / LIMB_DIGITS];
		if (i == a->scale && i > 0)
			*--to = '.';
		*--to = (char)('0' + limb % 10);
	}
	return (size_t)(end - ret_text);
}

size_t decimal_key(const struct decimal *a, unsigned whole, unsigned scale, char *ret_text)
{
	struct decimal d = *a, less;
	char text[DECIMAL_TEXT_MAX], *to = ret_text;
	/* Use `scale` fractional digits, and more only if they are not trailing zeros. */
	if (d.scale < scale)
		decimal_rescale(&d, (int)scale, DECIMAL_CUT, &d);
	while (d.scale > scale && decimal_rescale(&d, (int)d.scale - 1, DECIMAL_CUT, &less) &&
	       decimal_compare(&less, &d) == 0)
		d = less;
	size_t n = decimal_text(&d, text), digits = n - d.negative - (d.scale ? d.scale + 1 : 0);
	whole = whole < 1 ? 1 : whole > DECIMAL_DIGITS_MAX ? DECIMAL_DIGITS_MAX : whole;
	if (digits > whole) { /* too large: a key below or above all valid ones */
		memcpy(ret_text, d.negative ? "," : ":", 2);
		return 1;
	}
	if (d.negative)
		*to++ = '-';
	for (; digits < whole; digits++)
		*to++ = '0';
	memcpy(to, text + d.negative, n - d.negative);
	to += n - d.negative;
	for (char *p = ret_text + 1; d.negative && p < to; p++)
		*p = *p == '.' ? '.' : (char)('a' + '9' - *p);
	if (d.negative)
		*to++ = '~';
	return (size_t)(to - ret_text);
}

size_t decimal_read_key(struct slice text, struct decimal *ret)
{
	char plain[DECIMAL_KEY_MAX];

	if (text.n < 3 || text.n > sizeof plain || text.p[0] != '-' || text.p[1] < 'a' ||
	    text.p[1] > 'j')
		return decimal_read(text, ret);
	plain[0] = '-';
	for (size_t i = 1; i < text.n; i++)
		plain[i] = text.p[i] >= 'a' && text.p[i] <= 'j' ? (char)('9' - (text.p[i] - 'a'))
								: (char)text.p[i];
	return decimal_read(slice_of(plain, text.n - 1), ret) ? text.n : 0;
}
