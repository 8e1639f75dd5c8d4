/* A result's values, as text and in the binary format. */
#include "agent/mysql/wire/rows.h"
#include "common/mysql/decimal.h"
#include "common/mysql/number.h"

#include <inttypes.h>
#include <math.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define DOUBLE_DIGITS_MAX 310 /* before the point */
#define EXACT_DIGITS 15	      /* that a double always keeps */

static const char zeros[] = "00000000000000000000000000000000000000";

/* Writes a large double such as 1.25e20 as its significant digits padded with zeros, not as its
 * exact binary value. Returns the length; 0: this does not apply to `v`. */
static int put_large(double v, unsigned scale, char *text)
{
	char digits[NUMBER_TEXT_MAX + 1];
	int n = 0;

	digits[number_text(v, digits)] = 0;
	const char *exponent = strchr(digits, 'e');
	int end = exponent ? atoi(exponent + 1) + 1 + (v < 0) : 0;
	for (const char *p = digits; p < exponent; p++)
		if (*p != '.')
			text[n++] = *p;
	if (end < n || end > DOUBLE_DIGITS_MAX)
		return 0;
	memset(text + n, '0', (size_t)(end - n));
	return end + sprintf(text + end, "%s%.*s", scale ? "." : "", (int)scale, zeros);
}

/* Writes `v` with `scale` decimals. Digits beyond the double's precision are written as zeros. */
static int put_decimal(double v, unsigned scale, char *text, size_t size)
{
	char digits[NUMBER_TEXT_MAX];
	struct decimal d;

	if ((decimal_of_double(v, &d) ||
	     decimal_read(slice_of(digits, number_text(v, digits)), &d)) &&
	    decimal_rescale(&d, (int)scale, DECIMAL_ROUND, &d))
		return (int)decimal_text(&d, text);
	int n = fabs(v) >= 1e15 ? put_large(v, scale, text) : 0;
	return n ? n : snprintf(text, size, "%.*f", (int)scale, v);
}

/* MySQL counts six digits of a FLOAT. */
static size_t put_float(double v, char *text)
{
	snprintf(text, NUMBER_TEXT_MAX, "%.5e", (double)(float)v);
	return number_text(strtod(text, NULL), text);
}

static void put_digits(struct buf *b, const struct rows_column *c, const char *text, size_t n)
{
	char filled[UINT8_MAX];
	size_t width = c->width + (c->type == TYPE_NEWDECIMAL && c->scale > 0);

	if (!c->zeros || n >= width || width > sizeof filled) {
		packet_put_string(b, slice_of(text, n));
		return;
	}
	memset(filled, '0', width);
	memcpy(filled + width - n, text, n);
	packet_put_string(b, slice_of(filled, width));
}

static void put_bits(struct buf *b, const struct rows_column *c, uint64_t v)
{
	uint8_t bytes[8];
	unsigned n = (c->width + 7) / 8;

	for (unsigned i = 0; i < n && i < 8; i++)
		bytes[i] = (uint8_t)(v >> 8 * (n - 1 - i));
	packet_put_string(b, slice_of(bytes, n));
}

/* Writes units / 10^scale, which is short enough for a length of one byte. */
static void put_scaled(struct buf *b, uint64_t units, bool negative, unsigned scale)
{
	char text[24 + EXACT_DIGITS], *end = text + sizeof text, *at = end;

	for (unsigned i = 0; i < scale; i++, units /= 10)
		*--at = (char)('0' + units % 10);
	if (scale)
		*--at = '.';
	do
		*--at = (char)('0' + units % 10);
	while (units /= 10);
	if (negative)
		*--at = '-';
	at[-1] = (char)(end - at);
	buf_append(b, at - 1, (size_t)(end - at) + 1);
}

/* The usual DECIMAL: a real that stands for a number of at most EXACT_DIGITS digits with the
 * column's scale. false: it is another, and nothing was written. */
static bool put_exact(struct buf *b, double v, unsigned scale)
{
	static const double powers[EXACT_DIGITS + 1] = {1e0,  1e1,  1e2,  1e3, 1e4,  1e5,
							1e6,  1e7,  1e8,  1e9, 1e10, 1e11,
							1e12, 1e13, 1e14, 1e15};

	if (scale > EXACT_DIGITS || !(fabs(v) * powers[scale] < powers[EXACT_DIGITS] - 1))
		return false;
	int64_t units = (int64_t)(fabs(v) * powers[scale] + 0.5);
	if (units == 0 || (double)units / powers[scale] != fabs(v))
		return false;
	put_scaled(b, (uint64_t)units, v < 0, scale);
	return true;
}

/* `is_unsigned`: `v` holds a large unsigned integer, whatever the column's type says. */
static void put_whole(struct buf *b, const struct rows_column *c, int64_t v, bool is_unsigned)
{
	char text[400];
	int n;

	switch (is_unsigned && c->form == ROWS_VERBATIM ? ROWS_UNSIGNED : c->form) {
	case ROWS_BITS:
		put_bits(b, c, (uint64_t)v);
		return;
	case ROWS_ZEROS:
		n = snprintf(text, sizeof text, "%0*" PRIu64, (int)c->width, (uint64_t)v);
		break;
	case ROWS_UNSIGNED:
		n = snprintf(text, sizeof text, "%" PRIu64, (uint64_t)v);
		break;
	case ROWS_DECIMAL:
		n = snprintf(text, sizeof text,
			     is_unsigned ? "%" PRIu64 "%s%.*s" : "%" PRId64 "%s%.*s", v,
			     c->scale ? "." : "", (int)c->scale, zeros);
		break;
	default: {
		bool negative = v < 0;
		text[0] = '-';
		n = negative + (int)number_in_base(negative ? 0 - (uint64_t)v : (uint64_t)v, 10,
						   text + negative);
	}
	}
	put_digits(b, c, text, (size_t)n);
}

static uint64_t beyond_integers(double v)
{
	return v < 0x1p64 ? (uint64_t)v : UINT64_MAX;
}

/* The shortest decimal that reads back as v. false: it has too many digits for one. */
static bool shortest_decimal(double v, struct decimal *ret)
{
	char text[NUMBER_TEXT_MAX];

	return decimal_of_double(v, ret) ||
	       (decimal_read(slice_of(text, number_text(v, text)), ret) &&
		decimal_double(ret) == v);
}

uint8_t rows_scale_of(const struct value *v)
{
	struct decimal d = {0};

	if (v->type == VALUE_TEXT)
		decimal_read(v->s, &d);
	else if (v->type == VALUE_REAL && !shortest_decimal(v->r, &d))
		return fabs(v->r) < 1 ? DECIMAL_SCALE_MAX : 0;
	return (uint8_t)d.scale;
}

static size_t put_open_decimal(double v, unsigned least_scale, char *text)
{
	struct decimal d;

	if (!shortest_decimal(v, &d))
		return number_text(v, text);
	if (d.scale < least_scale)
		decimal_rescale(&d, (int)least_scale, DECIMAL_ROUND, &d);
	return decimal_text(&d, text);
}

static size_t put_double(double v, bool marks, char *text)
{
	size_t n = number_text(v, text);

	if (marks && !memchr(text, '.', n) && !memchr(text, 'e', n))
		n += (size_t)sprintf(text + n, ".0");
	return n;
}

static void put_real(struct buf *b, const struct rows_column *c, double v)
{
	char text[400];

	/* MySQL has no infinity. This is how SQLite writes it, and strtod() reads it so. */
	if (isinf(v)) {
		packet_put_string(b, slice_str(v < 0 ? "-9e999" : "9e999"));
		return;
	}
	if (c->form == ROWS_UNSIGNED && v >= 0x1p63) {
		put_whole(b, c, (int64_t)beyond_integers(v), true);
		return;
	}
	size_t n = c->open_scale	     ? put_open_decimal(v, c->scale, text)
		   : c->form == ROWS_DECIMAL ? (size_t)put_decimal(v, c->scale, text, sizeof text)
		   : c->form == ROWS_FLOAT   ? put_float(v, text)
					     : put_double(v, c->marks_reals, text);

	put_digits(b, c, text, n);
}

static bool is_number(enum packet_type type)
{
	return type == TYPE_LONGLONG || type == TYPE_NEWDECIMAL;
}

/* A date among dates with times, as IF(x, date, datetime) has it. */
static void put_midnight(struct buf *b, struct slice date, unsigned scale)
{
	char text[40];
	int n = snprintf(text, sizeof text, "%.10s 00:00:00%s%.*s", (const char *)date.p,
			 scale ? "." : "", (int)(scale < 6 ? scale : 6), "000000");

	packet_put_string(b, slice_of(text, (size_t)n));
}

void rows_put_text(struct buf *b, const struct rows_column *c, const struct value *v)
{
	char text[DECIMAL_TEXT_MAX];
	struct decimal d;
	uint64_t large;

	switch (v->type) {
	case VALUE_NULL:
		wire_u8(b, 0xfb);
		return;
	case VALUE_INT:
		if (c->zeros || (c->form != ROWS_VERBATIM && c->form != ROWS_UNSIGNED))
			put_whole(b, c, v->i, false);
		else if (v->i < 0 && c->form == ROWS_VERBATIM)
			put_scaled(b, 0 - (uint64_t)v->i, true, 0);
		else
			put_scaled(b, (uint64_t)v->i, false, 0);
		return;
	case VALUE_REAL:
		if (c->zeros || c->form != ROWS_DECIMAL || !put_exact(b, v->r, c->scale))
			put_real(b, c, v->r);
		return;
	case VALUE_TEXT:
		if (c->form == ROWS_DECIMAL && decimal_read(v->s, &d) &&
		    (c->open_scale ? d.scale < c->scale : d.scale != c->scale) &&
		    decimal_rescale(&d, c->scale, DECIMAL_ROUND, &d)) {
			put_digits(b, c, text, decimal_text(&d, text));
			return;
		}
		if (c->type == TYPE_DATETIME && v->s.n == 10 && c->sure)
			put_midnight(b, v->s, c->scale);
		else
			packet_put_string(b, v->s);
		return;
	case VALUE_BLOB:
		if (is_number(c->type) && number_read_large(v->s, &large))
			put_whole(b, c, (int64_t)large, true);
		else
			packet_put_string(b, v->s);
		return;
	}
}

static int read_digits(const uint8_t **p, const uint8_t *end, int most)
{
	int value = 0, n = 0;

	while (*p < end && **p >= '0' && **p <= '9' && n < most) {
		value = value * 10 + (*(*p)++ - '0');
		n++;
	}
	return n ? value : -1;
}

static bool read_symbol(const uint8_t **p, const uint8_t *end, char symbol)
{
	if (*p == end || **p != symbol)
		return false;
	(*p)++;
	return true;
}

struct clock_time {
	int hour, minute, second;
	uint32_t micros;
};

static bool read_time(const uint8_t **p, const uint8_t *end, struct clock_time *t)
{
	t->hour = read_digits(p, end, 3);
	if (t->hour < 0 || !read_symbol(p, end, ':') || (t->minute = read_digits(p, end, 2)) < 0)
		return false;
	t->second = read_symbol(p, end, ':') ? read_digits(p, end, 2) : 0;
	if (read_symbol(p, end, '.')) {
		uint32_t unit = 100000;
		for (; *p < end && **p >= '0' && **p <= (unit ? '9' : '0'); (*p)++, unit /= 10)
			t->micros += (uint32_t)(**p - '0') * unit;
	}
	return t->second >= 0 && t->second < 60 && t->minute < 60;
}

static void put_moment(struct buf *b, int year, int month, int day, const struct clock_time *t,
		       bool date_only)
{
	bool time = !date_only && (t->hour || t->minute || t->second || t->micros);

	wire_u8(b, time ? t->micros ? 11 : 7 : 4);
	wire_u16(b, (uint16_t)year);
	wire_u8(b, (uint8_t)month);
	wire_u8(b, (uint8_t)day);
	if (!time)
		return;
	wire_u8(b, (uint8_t)t->hour);
	wire_u8(b, (uint8_t)t->minute);
	wire_u8(b, (uint8_t)t->second);
	if (t->micros)
		wire_u32(b, t->micros);
}

static void put_duration(struct buf *b, bool negative, const struct clock_time *t)
{
	wire_u8(b, t->micros ? 12 : 8);
	wire_u8(b, negative);
	wire_u32(b, (uint32_t)t->hour / 24);
	wire_u8(b, (uint8_t)(t->hour % 24));
	wire_u8(b, (uint8_t)t->minute);
	wire_u8(b, (uint8_t)t->second);
	if (t->micros)
		wire_u32(b, t->micros);
}

bool rows_put_moment(struct buf *b, struct slice text, enum packet_type type)
{
	const uint8_t *p = text.p, *end = text.n ? p + text.n : p;
	struct clock_time t = {0};

	if (type == TYPE_TIME) {
		bool negative = read_symbol(&p, end, '-');
		if (!read_time(&p, end, &t) || p != end)
			return false;
		if (b)
			put_duration(b, negative, &t);
		return true;
	}
	int year = read_digits(&p, end, 4);
	bool dash = read_symbol(&p, end, '-');
	int month = read_digits(&p, end, 2);
	dash &= read_symbol(&p, end, '-');
	int day = read_digits(&p, end, 2);
	if (year < 0 || !dash || month < 0 || day < 0 || month > 12 || day > 31)
		return false;
	if (p < end && type != TYPE_DATE &&
	    ((*p != ' ' && *p != 'T') || (p++, !read_time(&p, end, &t)) || t.hour > 23))
		return false;
	if (p != end)
		return false;
	if (b)
		put_moment(b, year, month, day, &t, type == TYPE_DATE);
	return true;
}

void rows_put_binary(struct buf *b, const struct rows_column *c, const struct value *v)
{
	uint64_t bits;
	double real = v->type == VALUE_INT					? (double)v->i
		      : v->type == VALUE_REAL					? v->r
		      : v->type == VALUE_BLOB && number_read_large(v->s, &bits) ? (double)bits
										: 0;
	uint32_t half;

	switch (c->type) {
	case TYPE_TINY:
		wire_u8(b, (uint8_t)v->i);
		return;
	case TYPE_SHORT:
	case TYPE_YEAR:
		wire_u16(b, (uint16_t)v->i);
		return;
	case TYPE_INT24:
	case TYPE_LONG:
		wire_u32(b, (uint32_t)v->i);
		return;
	case TYPE_LONGLONG:
		wire_u64(b, v->type == VALUE_REAL ? beyond_integers(v->r)
			    : v->type == VALUE_BLOB && number_read_large(v->s, &bits)
				    ? bits
				    : (uint64_t)v->i);
		return;
	case TYPE_FLOAT:
		memcpy(&half, &(float){(float)real}, sizeof half);
		wire_u32(b, half);
		return;
	case TYPE_DOUBLE:
		memcpy(&bits, &real, sizeof bits);
		wire_u64(b, bits);
		return;
	case TYPE_DATE:
	case TYPE_DATETIME:
	case TYPE_TIMESTAMP:
	case TYPE_TIME:
		rows_put_moment(b, v->s, c->type);
		return;
	default:
		rows_put_text(b, c, v);
		return;
	}
}
