#include "console/data/migrate/binlog/scalar.h"

#include "common/gregorian.h"
#include "common/mysql/number.h"

#include <math.h>
#include <sys/param.h>

#define GROUP_DIGITS 9

static const uint8_t group_bytes[] = {0, 1, 1, 2, 2, 3, 3, 4, 4, 4};
static const uint32_t tens[] = {1,	10,	 100,	   1000,      10000,
				100000, 1000000, 10000000, 100000000, 1000000000};

/* Appends the sign of a two's complement, and returns its magnitude. */
static uint64_t put_sign(uint64_t v, size_t bytes, struct buf *b)
{
	uint64_t sign = UINT64_C(1) << (8 * bytes - 1);

	if (!(v & sign))
		return v;
	buf_put_text(b, "-");
	return 2 * sign - v;
}

void binlog_put_integer(struct rd *r, size_t bytes, bool is_unsigned, struct buf *b)
{
	uint64_t v = binlog_little_endian(r, bytes);

	buf_put_number(b, is_unsigned ? v : put_sign(v, bytes, b));
}

void binlog_put_real(struct rd *r, size_t bytes, struct buf *b)
{
	union {
		uint64_t bits;
		double value;
	} wide = {binlog_little_endian(r, bytes)};
	union {
		uint32_t bits;
		float value;
	} narrow = {(uint32_t)wide.bits};
	double v = bytes == sizeof narrow ? narrow.value : wide.value;
	char text[NUMBER_TEXT_MAX];

	r->bad |= !isfinite(v);
	if (v == 0 && signbit(v))
		buf_put_text(b, "-");
	if (fabs(v) >= 1e15 && v != trunc(v)) /* a server prints these without an exponent */
		buf_printf(b, "%.1f", v);
	else
		buf_append(b, text, number_text(v, text));
}

size_t binlog_decimal_bytes(unsigned precision, unsigned scale)
{
	unsigned whole = precision - scale;

	if (scale > precision)
		return 0;
	return (whole / GROUP_DIGITS + scale / GROUP_DIGITS) * 4 +
	       group_bytes[whole % GROUP_DIGITS] + group_bytes[scale % GROUP_DIGITS];
}

/* Digits are grouped from the point outwards. The first bit is set, and a negative number then has
 * all bits inverted. */
void binlog_put_decimal(struct rd *r, unsigned precision, unsigned scale, struct buf *b)
{
	bool negative = rd_left(r) && !(*r->p & 0x80), begun = false;
	unsigned whole = precision - scale;

	r->bad |= !binlog_decimal_bytes(precision, scale);
	if (negative)
		buf_put_text(b, "-");
	for (unsigned at = 0, n; at < precision && rd_ok(r); at += n) {
		n = at < whole ? (whole - at - 1) % GROUP_DIGITS + 1
			       : MIN(precision - at, GROUP_DIGITS);
		uint64_t top = UINT64_C(1) << (8 * group_bytes[n] - 1);
		uint64_t v = binlog_big_endian(r, group_bytes[n]) ^ (at ? 0 : top) ^
			     (negative ? 2 * top - 1 : 0);
		r->bad |= v >= tens[n];
		if (at == whole) {
			buf_put_text(b, begun ? "." : "0.");
			begun = true;
		}
		if (begun || v)
			buf_printf(b, "%0*u", begun ? (int)n : 1, (unsigned)v);
		begun |= v != 0;
	}
	if (!begun)
		buf_put_text(b, "0");
}

static void put_date(uint64_t year, uint64_t month, uint64_t day, const char *end, struct buf *b)
{
	buf_printf(b, "%04u-%02u-%02u%s", (unsigned)year, (unsigned)month, (unsigned)day, end);
}

/* Minutes and seconds are the last two digits of `v` in that base. */
static void put_clock(uint64_t v, unsigned base, struct buf *b)
{
	buf_printf(b, "%02u:%02u:%02u", (unsigned)(v / base / base), (unsigned)(v / base % base),
		   (unsigned)(v % base));
}

static void put_datetime(uint64_t v, bool has_time, struct buf *b)
{
	put_date((v >> 22) / 13, (v >> 22) % 13, v >> 17 & 31, has_time ? " " : "", b);
	if (has_time)
		put_clock(v & 0x1ffff, 64, b);
}

static void put_timestamp(uint64_t seconds, bool zero, struct buf *b)
{
	struct gregorian day = {0};

	if (!zero)
		day = gregorian_of((int64_t)seconds / 86400);
	put_date((uint64_t)day.year, (uint64_t)day.month, (uint64_t)day.day, " ", b);
	put_clock(seconds % 86400, 60, b);
}

/* The formats since MySQL 5.6 end with a byte for every two digits of the fraction. */
static void put_fractional(struct rd *r, unsigned type, unsigned digits, struct buf *b)
{
	unsigned fraction_bytes = (digits + 1) / 2, shift = 8 * fraction_bytes;
	size_t bytes = (type == TYPE_TIME2 ? 3 : type == TYPE_TIMESTAMP2 ? 4 : 5) + fraction_bytes;
	uint64_t v = binlog_big_endian(r, bytes);

	if (type != TYPE_TIMESTAMP2)
		v = put_sign(v ^ UINT64_C(1) << (8 * bytes - 1), bytes, b);
	if (type == TYPE_TIMESTAMP2)
		put_timestamp(v >> shift, v == 0, b);
	else if (type == TYPE_TIME2)
		put_clock(v >> shift, 64, b);
	else
		put_datetime(v >> shift, true, b);
	if (digits)
		buf_printf(b, ".%0*u", (int)digits,
			   (unsigned)(v % (1u << shift)) / tens[digits % 2]);
}

void binlog_put_time(struct rd *r, unsigned type, unsigned digits, struct buf *b)
{
	uint64_t v;

	switch (type) {
	case TYPE_DATE:
		v = binlog_little_endian(r, 3);
		put_date(v >> 9, v >> 5 & 15, v & 31, "", b);
		break;
	case TYPE_TIME:
		put_clock(put_sign(binlog_little_endian(r, 3), 3, b), 100, b);
		break;
	case TYPE_DATETIME:
		v = rd_u64(r);
		put_date(v / tens[8] / 100, v / tens[8] % 100, v / tens[6] % 100, " ", b);
		put_clock(v % tens[6], 100, b);
		break;
	case TYPE_TIMESTAMP:
		v = rd_u32(r);
		put_timestamp(v, v == 0, b);
		break;
	default:
		put_fractional(r, type, digits, b);
	}
}

void binlog_put_packed_time(struct rd *r, unsigned type, struct buf *b)
{
	uint64_t v = put_sign(rd_u64(r), 8, b);

	if (type == TYPE_TIME)
		put_clock(v >> 24, 64, b);
	else
		put_datetime(v >> 24, type != TYPE_DATE, b);
	if (type != TYPE_DATE)
		buf_printf(b, ".%06u", (unsigned)v & 0xffffff);
}
