/* Numbers as columns keep them: stored.h. */
#include "common/mysql/number.h"
#include "common/mysql/stored.h"

#include <float.h>
#include <math.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

struct whole {
	bool negative;
	uint64_t size;
};

static bool is_blank(uint8_t c)
{
	return c == ' ' || (c >= '\t' && c <= '\r');
}

/* The number that a text stands for; a fault if there is none, or something behind it. */
static struct slice digits_of(struct slice text, const char *kind, struct stored_fault *f)
{
	while (text.n > 0 && is_blank(*text.p))
		text = slice_from(text, 1);
	size_t n = number_length(text), rest = n;
	while (rest < text.n && is_blank(text.p[rest]))
		rest++;
	if (n == 0)
		stored_wrong(f, 1366, kind);
	else if (rest < text.n)
		stored_wrong(f, 1265, NULL);
	return slice_of(text.p, n);
}

/* Too large ones become the largest. In legacy columns they become 1e54, as on nodes of drover 0.2,
 * which convert the same rows in an ALTER TABLE. */
static struct decimal decimal_of(struct value in, const char *kind, bool legacy,
				 struct stored_fault *f)
{
	struct decimal d = {.scale = 0};
	char text[STORED_SHOWN_MAX];

	uint64_t large;

	if (in.type == VALUE_INT)
		return decimal_of_int(in.i);
	if (in.type == VALUE_REAL && decimal_of_double(in.r, &d))
		return d;
	if (in.type == VALUE_BLOB && number_read_large(in.s, &large))
		return decimal_of_unsigned(large);
	struct slice digits =
		in.type == VALUE_REAL ? stored_shown(in, text) : digits_of(in.s, kind, f);
	bool capped;
	decimal_read_capped(digits, &d, &capped);
	if (capped)
		stored_wrong(f, 1264, NULL);
	if (capped && legacy)
		decimal_read(slice_str(d.negative ? "-1e54" : "1e54"), &d);
	return d;
}

static struct whole whole_of(struct value in, const char *kind, struct stored_fault *f)
{
	struct decimal d;
	bool cut;

	if (in.type == VALUE_INT)
		return (struct whole){in.i < 0, in.i < 0 ? 0 - (uint64_t)in.i : (uint64_t)in.i};
	if (in.type == VALUE_REAL) {
		double size = round(fabs(in.r));
		if (size >= 0x1p64)
			stored_wrong(f, 1264, NULL);
		return (struct whole){in.r < 0, size < 0x1p64 ? (uint64_t)size : UINT64_MAX};
	}
	d = decimal_of(in, kind, false, f);
	bool negative = d.negative;
	d.negative = false;
	if (!decimal_rescale(&d, 0, DECIMAL_ROUND, &d))
		return (struct whole){negative, UINT64_MAX};
	uint64_t size = decimal_unsigned(&d, &cut);
	if (cut)
		stored_wrong(f, 1264, NULL);
	return (struct whole){negative, cut ? UINT64_MAX : size};
}

static struct value whole_value(struct whole w, struct buf *room)
{
	uint8_t bytes[NUMBER_LARGE_BYTES];

	if (w.negative)
		return value_int((int64_t)(0 - w.size));
	if (w.size <= INT64_MAX)
		return value_int((int64_t)w.size);
	number_write_large(w.size, bytes);
	buf_clear(room);
	buf_append(room, bytes, sizeof bytes);
	return value_blob(buf_slice(room));
}

static struct value whole(const struct my_type *t, struct value in, bool number, struct buf *room,
			  struct stored_fault *f)
{
	static const uint8_t bits[] = {[MY_TINYINT] = 8,
				       [MY_SMALLINT] = 16,
				       [MY_MEDIUMINT] = 24,
				       [MY_INT] = 32,
				       [MY_BIGINT] = 64};
	struct whole w = whole_of(in, "integer", f);
	uint64_t most = UINT64_MAX >> (64 - bits[t->base] + !t->is_unsigned);

	if (t->revised && in.type == VALUE_TEXT && !number && !w.size)
		w.negative = false; /* '-0.1' */
	if (w.negative)
		most = t->is_unsigned ? 0 : most + 1;
	if (w.size > most || (w.negative && t->is_unsigned)) {
		stored_wrong(f, 1264, NULL);
		w = (struct whole){w.negative && most > 0, most};
	}
	return whole_value(w, room);
}

/* A number below 100 is a two-digit year. The number 0 stays 0, but the string '0' is 2000. */
static struct value year(struct value in, bool number, bool legacy, struct stored_fault *f)
{
	bool text = in.type == VALUE_TEXT && !number;
	struct whole w = whole_of(in, "integer", f);
	size_t n = text ? number_length(in.s) : 0;
	bool whole_year = text && (legacy ? in.s.n == 4 : n == 4 && !memchr(in.s.p, '.', n));

	if (f->number == 1366)
		return value_int(0);
	if (w.size < 100 && !w.negative && (w.size > 0 || text) && !whole_year)
		w.size += w.size < 70 ? 2000 : 1900;
	if (w.negative || (w.size > 0 && (w.size < 1901 || w.size > 2155))) {
		stored_wrong(f, 1264, NULL);
		w.size = 0;
	}
	return value_int((int64_t)w.size);
}

/* The bytes of a text are the bits. */
static struct value bits(const struct my_type *t, struct value in, bool number, struct buf *room,
			 struct stored_fault *f)
{
	uint64_t most = t->length < 64 ? (1ull << t->length) - 1 : UINT64_MAX, v = 0;
	bool large = false;

	if ((in.type == VALUE_TEXT && !number) || in.type == VALUE_BLOB) {
		for (size_t i = 0; i < in.s.n; i++) {
			large |= v >> 56 != 0;
			v = v << 8 | in.s.p[i];
		}
	} else {
		struct whole w = whole_of(in, "integer", f);
		v = w.negative ? 0 - w.size : w.size;
	}
	if (large || v > most) {
		stored_wrong(f, 1406, NULL);
		v = most;
	}
	return whole_value((struct whole){false, v}, room);
}

static struct value decimal_value(const struct decimal *d)
{
	struct decimal whole;
	bool cut;

	if (decimal_rescale(d, 0, DECIMAL_CUT, &whole) && decimal_compare(&whole, d) == 0) {
		int64_t v = decimal_int(&whole, &cut);
		if (!cut)
			return value_int(v);
	}
	return value_real(decimal_double(d));
}

/* Cuts *d to the type's digits. */
static void limit(const struct my_type *t, struct decimal *d, struct stored_fault *f)
{
	struct decimal most = decimal_largest(t->length, t->scale), size;
	bool negative = d->negative;

	if (negative && t->is_unsigned) {
		stored_wrong(f, 1264, NULL);
		*d = (struct decimal){.scale = 0};
		return;
	}
	if (decimal_rescale(d, t->scale, DECIMAL_ROUND, d)) {
		size = *d;
		size.negative = false;
		if (decimal_compare(&size, &most) <= 0)
			return;
	}
	stored_wrong(f, 1264, NULL);
	*d = most;
	d->negative = negative;
}

/* Does SQLite's number lose any of its digits? */
static bool rounds(const struct my_type *t, struct value v, const struct decimal *d)
{
	char text[NUMBER_TEXT_MAX];
	struct decimal back;

	return t->length > 15 && v.type == VALUE_REAL &&
	       (!decimal_read(slice_of(text, number_text(v.r, text)), &back) ||
		!decimal_rescale(&back, t->scale, DECIMAL_ROUND, &back) ||
		decimal_compare(&back, d) != 0);
}

/* Whether `v` converts back to exactly `d`, with at most 15 digits. */
static bool has_few_digits(double v, const struct decimal *d)
{
	struct decimal back;

	return fabs(v) < 1e15 && decimal_of_double(v, &back) && decimal_compare(&back, d) == 0;
}

static struct value exact(const struct my_type *t, struct value in, struct buf *room,
			  struct stored_fault *f)
{
	char key[DECIMAL_KEY_MAX];

	static const int64_t tens[] = {1,      10,	100,	  1000,	     10000,
				       100000, 1000000, 10000000, 100000000, 1000000000};
	unsigned whole = t->length - t->scale;

	if (!my_type_keyed(*t) && in.type == VALUE_INT && whole < 10 && in.i < tens[whole] &&
	    in.i > -tens[whole] && (in.i >= 0 || !t->is_unsigned))
		return in;
	struct decimal d = decimal_of(in, "decimal", t->legacy, f), given = d;
	limit(t, &d, f);
	f->cut = !f->number && decimal_compare(&d, &given) != 0;
	if (!my_type_keyed(*t)) {
		struct value v = decimal_value(&d);
		if (my_type_spills(*t) && v.type == VALUE_REAL && !has_few_digits(v.r, &d)) {
			buf_clear(room);
			buf_printf(room, "%.*s" MY_SPILLED, (int)decimal_text(&d, key), key);
			return value_text(buf_slice(room));
		}
		f->cut |= !f->number && rounds(t, v, &d);
		return v;
	}
	buf_clear(room);
	buf_append(room, key, decimal_key(&d, whole, t->scale, key));
	return value_text(buf_slice(room));
}

/* The shortest decimal that is the same number in single precision. */
static double single(double v)
{
	char text[32];

	for (int digits = 6; digits <= 9; digits++) {
		snprintf(text, sizeof text, "%.*g", digits, v);
		if (strtof(text, NULL) == (float)v)
			break;
	}
	return strtod(text, NULL);
}

static struct value real(const struct my_type *t, struct value in, struct stored_fault *f)
{
	double most = t->base == MY_FLOAT ? FLT_MAX : DBL_MAX;
	uint64_t large;
	double v = in.type == VALUE_INT	   ? (double)in.i
		   : in.type == VALUE_REAL ? in.r
		   : in.type == VALUE_BLOB && number_read_large(in.s, &large)
			   ? (double)large
			   : number_of_text(digits_of(in.s, "double", f));

	if (t->scale != MY_SCALE_NONE) {
		/* Rounded as a binary number, not as the decimal that it was written as. */
		double unit = pow(10, t->scale),
		       whole = t->legacy ? nearbyint(v * unit)
					 : floor(v) * unit + nearbyint((v - floor(v)) * unit);
		/* From 2^52 on, the product has lost digits that `v` has. */
		v = isfinite(whole) && !(t->revised && fabs(whole) >= 0x1p52) ? whole / unit : v;
		struct decimal d = decimal_of(value_real(v), "double", false, f);
		limit(t, &d, f);
		return value_real(decimal_double(&d));
	}
	if (fabs(v) > most || (in.type > VALUE_REAL && fabs(v) == DBL_MAX)) {
		stored_wrong(f, 1264, NULL);
		v = copysign(most, v);
	}
	if (v < 0 && t->is_unsigned) {
		stored_wrong(f, 1264, NULL);
		v = 0;
	}
	return value_real(t->base == MY_FLOAT ? single(v) : v);
}

struct value stored_number(const struct my_type *type, struct value in, bool number,
			   struct buf *room, struct stored_fault *f)
{
	switch (type->base) {
	case MY_BIT:
		return bits(type, in, number, room, f);
	case MY_YEAR:
		return year(in, number, type->legacy, f);
	case MY_DECIMAL:
		return exact(type, in, room, f);
	case MY_FLOAT:
	case MY_DOUBLE:
		return real(type, in, f);
	default:
		return whole(type, in, number, room, f);
	}
}
