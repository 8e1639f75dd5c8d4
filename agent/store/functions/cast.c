/* Numeric conversions by MySQL's rules: casts, digit strings and sort keys (functions.h,
 * argument.h). Non-numeric strings raise a warning (warned.h). */
#include "agent/store/functions/argument.h"
#include "agent/store/functions/functions.h"
#include "agent/store/functions/warned.h"

#include <math.h>
#include <stdio.h>
#include <string.h>

#define DIGITS_OF_REAL 15
#define SHOWN_MAX 128 /* of a text in a warning */

static size_t blanks_at(struct slice text, size_t at)
{
	size_t n = 0;

	while (at + n < text.n &&
	       (text.p[at + n] == ' ' || (text.p[at + n] >= '\t' && text.p[at + n] <= '\r')))
		n++;
	return n;
}

/* A string's value is its numeric prefix of `used` bytes. Trailing characters raise a warning, or
 * an error if the function's last argument asks for it; then this returns true. */
static bool refused(sqlite3_context *c, bool refuses, struct slice text, const char *kind,
		    size_t used)
{
	int shown = (int)(text.n < SHOWN_MAX ? text.n : SHOWN_MAX);

	if (used > 0 && used + blanks_at(text, used) >= text.n)
		return false;
	if (refuses) {
		result_error(c, 1292, "22007", "Truncated incorrect %s value: '%.*s'", kind, shown,
			     (const char *)text.p);
	} else {
		warned_add(1292, "Truncated incorrect %s value: '%.*s'", kind, shown, text.p);
	}
	return refuses;
}

static bool is_plain_text(sqlite3_value *v)
{
	return sqlite3_value_type(v) == SQLITE_TEXT && !argument_is_exact(v);
}

/* Returns a SQLite number that compares like `d` with every decimal of up to 15 digits. A 64-bit
 * integer stays exact. */
static void result_comparable(sqlite3_context *c, const struct decimal *d)
{
	struct decimal near, whole;
	bool cut = true, cut_unsigned = true;

	if (decimal_rescale(d, 0, DECIMAL_CUT, &whole) && decimal_compare(&whole, d) == 0) {
		decimal_int(&whole, &cut);
		decimal_unsigned(&whole, &cut_unsigned);
	}
	if (!cut || !cut_unsigned) {
		result_decimal(c, &whole, 0);
		return;
	}
	double v = decimal_double(d);
	if (v == -0x1p63)
		near = decimal_of_int(INT64_MIN);
	int side = v == -0x1p63 || decimal_of_double(v, &near) ? decimal_compare(d, &near) : 0;
	result_double(c, side ? nextafter(v, side * HUGE_VAL) : v);
}

/* my_number(x): the numeric value of a string, for comparisons; my_sure_number(x) rejects a
 * non-numeric string */
static void number(sqlite3_context *c, int n, sqlite3_value **values)
{
	int type = sqlite3_value_type(values[0]);
	char room[NUMBER_TEXT_MAX];
	struct slice text = argument_text(values[0], room);
	struct decimal d;
	uint64_t large;

	(void)n;
	if (is_plain_text(values[0])) {
		size_t at = blanks_at(text, 0), used = number_length(slice_from(text, at));
		if (refused(c, sqlite3_user_data(c) != NULL, text, "DECIMAL", used ? at + used : 0))
			return;
	}
	if ((type != SQLITE_TEXT && type != SQLITE_BLOB) || argument_large(values[0], &large))
		sqlite3_result_value(c, values[0]);
	else if (text.n > DIGITS_OF_REAL && decimal_read(text, &d) == text.n &&
		 (argument_is_exact(values[0]) || fabs(number_of_text(text)) >= 0x1p53))
		result_comparable(c, &d);
	else
		result_double(c, argument_double(values[0]));
}

/* my_exact('12345678901234567890'): a decimal with more digits than a real has, whose text may have
 * lost its subtype on the way */
static void exact(sqlite3_context *c, int n, sqlite3_value **values)
{
	char room[NUMBER_TEXT_MAX];
	struct decimal d;

	(void)n;
	if (sqlite3_value_type(values[0]) != SQLITE_TEXT)
		sqlite3_result_value(c, values[0]);
	else if (decimal_read_key(argument_text(values[0], room), &d))
		result_decimal(c, &d, d.scale);
}

/* Converts any number, or a string's numeric prefix. */
static struct decimal decimal_of(sqlite3_value *v)
{
	char room[NUMBER_TEXT_MAX];
	struct decimal d = decimal_of_int(0);
	bool capped;

	if (!argument_decimal(v, &d) && !decimal_read_key(argument_text(v, room), &d))
		decimal_read_capped(argument_text(v, room), &d, &capped);
	return d;
}

/* my_key(x, whole, scale): as a column of so many digits stores it (decimal_key) */
static void key(sqlite3_context *c, int n, sqlite3_value **values)
{
	char text[DECIMAL_KEY_MAX];

	if (argument_any_null(n, values))
		return;
	struct decimal d = decimal_of(values[0]);
	size_t length = decimal_key(&d, (unsigned)sqlite3_value_int(values[1]),
				    (unsigned)sqlite3_value_int(values[2]), text);
	result_slice(c, slice_of(text, length), false);
}

/* my_order(x): a key that sorts and compares like MySQL's numbers, however x is stored */
static void order(sqlite3_context *c, int n, sqlite3_value **values)
{
	char text[DECIMAL_TEXT_MAX + NUMBER_TEXT_MAX];
	uint8_t key[NUMBER_ORDER_MAX];
	struct decimal d;
	size_t length;

	if (argument_any_null(n, values))
		return;
	if (argument_decimal(values[0], &d) ||
	    (sqlite3_value_type(values[0]) == SQLITE_TEXT &&
	     decimal_read_key(argument_text(values[0], text), &d)))
		length = decimal_text(&d, text);
	else
		length = number_text(argument_double(values[0]), text);
	length = number_order(slice_of(text, length), key);
	sqlite3_result_blob(c, key, (int)length, SQLITE_TRANSIENT);
}

/* my_float(x): the six digits that MySQL shows of a FLOAT */
static void cast_float(sqlite3_context *c, int n, sqlite3_value **values)
{
	char text[40];

	if (argument_any_null(n, values))
		return;
	int length = snprintf(text, sizeof text, "%.6g", (double)(float)argument_double(values[0]));
	result_double(c, number_of_text(slice_of(text, (size_t)length)));
}

/* my_single(x): x at the precision of a FLOAT */
static void single(sqlite3_context *c, int n, sqlite3_value **values)
{
	if (!argument_any_null(n, values))
		result_double(c, (double)(float)argument_double(values[0]));
}

/* my_double(x): x as a DOUBLE, so that a literal such as 1e0 is not treated as a decimal */
static void mark_double(sqlite3_context *c, int n, sqlite3_value **values)
{
	char room[NUMBER_TEXT_MAX];

	if (argument_any_null(n, values))
		return;
	if (is_plain_text(values[0])) {
		struct slice text = argument_text(values[0], room);
		size_t at = blanks_at(text, 0), used = number_length(slice_from(text, at));
		if (refused(c, n > 1, text, "DOUBLE", used ? at + used : 0))
			return;
	}
	result_double(c, argument_double(values[0]));
}

/* my_divisor(x, refuses): x. A zero is marked for the division, which knows whether the dividend is
 * NULL. */
static void divisor(sqlite3_context *c, int n, sqlite3_value **values)
{
	unsigned subtype = sqlite3_value_subtype(values[0]);

	if (!argument_any_null(n, values) && argument_double(values[0]) == 0)
		subtype = sqlite3_value_int(values[1]) ? SUBTYPE_ZERO_FAILS : SUBTYPE_ZERO_WARNS;
	sqlite3_result_value(c, values[0]);
	sqlite3_result_subtype(c, subtype);
}

/* my_fixed(x, digits): the text of a decimal, with that many digits; without `digits`, as many as
 * its operation gave it */
static void fixed(sqlite3_context *c, int n, sqlite3_value **values)
{
	char room[NUMBER_TEXT_MAX];
	struct decimal d, r;

	if (argument_any_null(n, values))
		return;
	/* A long decimal loses its subtype on the way out of a subquery. */
	bool is_long = is_plain_text(values[0]) &&
		       decimal_read(argument_text(values[0], NULL), &d) ==
			       (size_t)sqlite3_value_bytes(values[0]) &&
		       sqlite3_value_bytes(values[0]) > 0;
	if (!is_long && !argument_decimal(values[0], &d) &&
	    !(n > 1 && decimal_read(argument_text(values[0], room), &d))) {
		sqlite3_result_value(c, values[0]);
		return;
	}
	unsigned scale =
		n > 1 ? (unsigned)sqlite3_value_int(values[1]) : argument_scale(values[0], &d);
	if (decimal_rescale(&d, (int)scale, DECIMAL_ROUND, &r))
		result_exact(c, &r, scale);
}

/* --- casts --- */

static bool refused_whole(sqlite3_context *c, bool refuses, sqlite3_value *v)
{
	char room[NUMBER_TEXT_MAX];
	struct slice text = argument_text(v, room);
	size_t at = blanks_at(text, 0);

	if (!is_plain_text(v))
		return false;
	at += at < text.n && (text.p[at] == '-' || text.p[at] == '+');
	size_t end = at;
	while (end < text.n && text.p[end] >= '0' && text.p[end] <= '9')
		end++;
	return refused(c, refuses, text, "INTEGER", end > at ? end : 0);
}

static void result_bits(sqlite3_context *c, int64_t v, bool is_unsigned)
{
	if (is_unsigned)
		result_unsigned(c, (uint64_t)v);
	else
		sqlite3_result_int64(c, v);
}

/* my_signed, my_unsigned */
static void cast_int(sqlite3_context *c, int n, sqlite3_value **values)
{
	bool is_unsigned = sqlite3_user_data(c) != NULL;
	struct decimal d;
	bool cut;

	if (argument_any_null(n, values))
		return;
	double v = argument_double(values[0]);
	uint64_t large;
	if (refused_whole(c, n > 1, values[0]))
		return;
	if (argument_large(values[0], &large))
		result_bits(c, (int64_t)large, is_unsigned);
	else if (sqlite3_value_subtype(values[0]) == SUBTYPE_DOUBLE && is_unsigned && v >= 0x1p63)
		result_unsigned(c, v < 0x1p64 ? (uint64_t)v : UINT64_MAX);
	else if (sqlite3_value_subtype(values[0]) == SUBTYPE_DOUBLE)
		result_bits(c, number_round(nearbyint(v)), is_unsigned);
	else if (sqlite3_value_type(values[0]) != SQLITE_INTEGER && !is_plain_text(values[0]) &&
		 argument_decimal(values[0], &d))
		result_bits(c,
			    !is_unsigned || d.negative ? decimal_int(&d, &cut)
						       : (int64_t)decimal_unsigned(&d, &cut),
			    is_unsigned);
	else
		result_bits(c, argument_int(values[0]), is_unsigned);
}

/* my_as_decimal(x, digits, scale[, refuses]): too large ones become the largest */
static void cast_decimal(sqlite3_context *c, int n, sqlite3_value **values)
{
	int digits = sqlite3_value_int(values[1]), scale = sqlite3_value_int(values[2]);
	char room[NUMBER_TEXT_MAX];
	struct decimal d = decimal_of_int(0), r = d;
	bool capped = false;

	if (argument_any_null(n, values) || scale < 0 || scale > DECIMAL_SCALE_MAX)
		return;
	if (is_plain_text(values[0]) || !argument_decimal(values[0], &d)) {
		struct slice text = argument_text(values[0], room);
		size_t used = decimal_read_capped(text, &d, &capped);
		if (is_plain_text(values[0]) && refused(c, n > 3, text, "DECIMAL", used))
			return;
	}
	capped |= !decimal_rescale(&d, scale, DECIMAL_ROUND, &r);
	struct decimal most = decimal_largest(digits < 1 ? 1 : (unsigned)digits,
					      capped ? (unsigned)scale : r.scale);
	struct decimal size = r;
	size.negative = false;
	capped = capped || decimal_compare(&size, &most) > 0;
	if (capped && n > 3) {
		result_error(c, 1264, "22003", "Out of range value for column 'cast' at row 1");
		return;
	}
	if (capped) {
		most.negative = d.negative;
		r = most;
		warned_add(1264, "Out of range value for column 'cast' at row 1");
	}
	result_decimal(c, &r, r.scale);
}

/* my_digits(x[, width]): an integer, possibly a large one, as a string, optionally padded with
 * leading zeros */
static void digits(sqlite3_context *c, int n, sqlite3_value **values)
{
	char room[NUMBER_DIGITS_MAX], text[UINT8_MAX + 1];
	uint64_t large;

	if (argument_any_null(n, values))
		return;
	struct slice shown = argument_large(values[0], &large)
				     ? slice_of(room, number_in_base(large, 10, room))
				     : argument_text(values[0], room);
	size_t width = n > 1 ? (size_t)sqlite3_value_int(values[1]) : 0;
	if (shown.n >= width || width > sizeof text) {
		result_slice(c, shown, false);
		return;
	}
	memset(text, '0', width);
	memcpy(text + width - shown.n, shown.p, shown.n);
	result_slice(c, slice_of(text, width), false);
}

/* my_bytes(x, n): a BIT value as a byte string */
static void bytes(sqlite3_context *c, int n, sqlite3_value **values)
{
	uint8_t text[NUMBER_LARGE_BYTES];
	int length = sqlite3_value_int(values[1]);

	if (argument_any_null(n, values) || length < 1 || length > NUMBER_LARGE_BYTES)
		return;
	number_write_large(argument_bits(values[0]), text);
	result_slice(c, slice_of(text + sizeof text - length, (size_t)length), true);
}

/* my_as_year: two digits mean 1970 to 2069, and a value out of range is NULL. */
static void cast_year(sqlite3_context *c, int n, sqlite3_value **values)
{
	if (argument_any_null(n, values))
		return;
	int64_t year = argument_int(values[0]);
	if (year > 0 && year < 100)
		year += year < 70 ? 2000 : 1900;
	if (year == 0 || (year >= 1901 && year <= 2155))
		sqlite3_result_int64(c, year);
}

const struct function_row cast_functions[] = {
	{"my_digits", 1, digits, NULL, false},
	{"my_digits", 2, digits, NULL, false},
	{"my_bytes", 2, bytes, NULL, false},
	{"my_number", 1, number, NULL, false},
	{"my_sure_number", 1, number, "refuses", false},
	{"my_exact", 1, exact, NULL, false},
	{"my_order", 1, order, NULL, false},
	{"my_key", 3, key, NULL, false},
	{"my_single", 1, single, NULL, false},
	{"my_divisor", 2, divisor, NULL, false},
	{"my_double", 1, mark_double, NULL, false},
	{"my_double", 2, mark_double, NULL, false},
	{"my_float", 1, cast_float, NULL, false},
	{"my_fixed", 1, fixed, NULL, false},
	{"my_fixed", 2, fixed, NULL, false},
	{"my_signed", 1, cast_int, NULL, false},
	{"my_signed", 2, cast_int, NULL, false},
	{"my_unsigned", 1, cast_int, "unsigned", false},
	{"my_unsigned", 2, cast_int, "unsigned", false},
	{"my_as_year", 1, cast_year, NULL, false},
	{"my_as_decimal", 3, cast_decimal, NULL, false},
	{"my_as_decimal", 4, cast_decimal, NULL, false},
	{0},
};
