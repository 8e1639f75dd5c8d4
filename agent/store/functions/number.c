/* Arithmetic and rounding by MySQL's rules: functions.h, argument.h. */
#include "agent/store/functions/argument.h"
#include "agent/store/functions/functions.h"
#include "agent/store/functions/warned.h"

#include <math.h>
#include <stdckdint.h>

#define MORE_DIGITS 4 /* extra decimal places of a quotient: div_precision_increment */
#define LEAST_SCALE 2 /* of a real from a column, which lost its zeros at the end */

/* `what` gives the result's type and the expression: "s`a` + 1" is signed, "u`a` + 1" unsigned. */
static void out_of_range(sqlite3_context *c, const char *what)
{
	result_error(c, 1690, "22003", "BIGINT%s value is out of range in '%s'",
		     *what == 'u' ? " UNSIGNED" : "", *what ? what + 1 : "");
}

static void result_whole(sqlite3_context *c, __int128 v, bool over, const char *what)
{
	/* A parameter's type is not known in advance. */
	bool is_unsigned = *what == 'u' || (!*what && v > INT64_MAX);

	if (over || v < (is_unsigned ? 0 : INT64_MIN) ||
	    v > (is_unsigned ? (__int128)UINT64_MAX : INT64_MAX))
		out_of_range(c, what);
	else if (is_unsigned)
		result_unsigned(c, (uint64_t)v);
	else
		sqlite3_result_int64(c, (int64_t)v);
}

/* Also false for a decimal with decimal places, such as 2.0. */
static bool is_whole(sqlite3_value *v, __int128 *ret)
{
	uint64_t large;

	if (sqlite3_value_subtype(v) & 0x7f)
		return false;
	if (sqlite3_value_type(v) == SQLITE_INTEGER)
		*ret = sqlite3_value_int64(v);
	else if (argument_large(v, &large))
		*ret = large;
	else
		return false;
	return true;
}

static const char *what_of(int n, sqlite3_value **values, int at)
{
	const char *what = n > at ? (const char *)sqlite3_value_text(values[at]) : NULL;

	return what ? what : "";
}

/* my_add, my_subtract, my_multiply: (a, b[, what]) */
static void calculate(sqlite3_context *c, int n, sqlite3_value **values)
{
	char operation = *(const char *)sqlite3_user_data(c);
	struct decimal a, b, r;
	__int128 i, k, whole;

	if (argument_any_null(n, values))
		return;
	if (is_whole(values[0], &i) && is_whole(values[1], &k)) {
		bool over = operation == '+'   ? ckd_add(&whole, i, k)
			    : operation == '-' ? ckd_sub(&whole, i, k)
					       : ckd_mul(&whole, i, k);
		/* Without `what` they may be decimals that have no fraction. */
		if (n > 2 || (!over && whole >= INT64_MIN && whole <= UINT64_MAX)) {
			result_whole(c, whole, over, what_of(n, values, 2));
			return;
		}
	}
	if (argument_decimal(values[0], &a) && argument_decimal(values[1], &b) &&
	    (operation == '+'	? decimal_add(&a, &b, &r)
	     : operation == '-' ? decimal_subtract(&a, &b, &r)
				: decimal_multiply(&a, &b, &r))) {
		unsigned x = argument_scale(values[0], &a), y = argument_scale(values[1], &b);
		result_decimal(c, &r, operation == '*' ? x + y : x > y ? x : y);
		return;
	}
	double x = argument_double(values[0]), y = argument_double(values[1]);
	result_double(c, operation == '+' ? x + y : operation == '-' ? x - y : x * y);
}

/* my_total('+-', what, a, b, c): a + b - c */
static void total(sqlite3_context *c, int n, sqlite3_value **values)
{
	struct decimal sum = decimal_of_int(0), d;
	unsigned scale = 0;
	bool whole = true, decimals = true;
	__int128 part;
	double reals = 0;

	if (argument_missing(c, n, 3) || argument_any_null(n, values))
		return;
	const char *signs = (const char *)sqlite3_value_text(values[0]),
		   *what = what_of(n, values, 1);
	if (!signs || sqlite3_value_bytes(values[0]) < n - 3) {
		sqlite3_result_error(c, "my_total has too few signs", -1);
		return;
	}
	for (int i = 2; i < n; i++) {
		bool minus = i > 2 && signs[i - 3] == '-';
		double v = argument_double(values[i]);
		reals += minus ? -v : v;
		decimals = decimals && argument_decimal(values[i], &d) &&
			   (minus ? decimal_subtract(&sum, &d, &sum) : decimal_add(&sum, &d, &sum));
		if (!decimals)
			continue;
		unsigned digits = argument_scale(values[i], &d);
		scale = digits > scale ? digits : scale;
		whole &= is_whole(values[i], &part);
	}
	if (!decimals) {
		result_double(c, reals);
	} else if (!whole || !*what) {
		result_decimal(c, &sum, scale);
	} else {
		bool cut;
		uint64_t size = 0;
		d = sum;
		d.negative = false;
		size = decimal_unsigned(&d, &cut);
		result_whole(c, sum.negative ? -(__int128)size : (__int128)size, cut, what);
	}
}

/* Returns false if the result is NULL, or an error. */
static bool divides(sqlite3_context *c, int n, sqlite3_value **values)
{
	unsigned subtype = sqlite3_value_subtype(values[1]);

	if (argument_any_null(n, values))
		return false;
	if (subtype == SUBTYPE_ZERO_FAILS)
		result_error(c, 1365, "22012", "Division by 0");
	else if (subtype == SUBTYPE_ZERO_WARNS)
		warned_add(1365, "Division by 0");
	return argument_double(values[1]) != 0;
}

/* my_divide(a, b[, displayed scale]). A quotient keeps more digits than it displays, so that 1/3*3
 * is 1. my_settled or my_round removes the extra digits. */
static void divide(sqlite3_context *c, int n, sqlite3_value **values)
{
	struct decimal a, b, r;

	if (!divides(c, n, values))
		return;
	if (!argument_decimal(values[0], &a) || !argument_decimal(values[1], &b)) {
		result_double(c, argument_double(values[0]) / argument_double(values[1]));
		return;
	}
	unsigned scale = argument_scale(values[0], &a);
	if (sqlite3_value_type(values[0]) == SQLITE_FLOAT && !sqlite3_value_subtype(values[0]) &&
	    scale < LEAST_SCALE)
		scale = LEAST_SCALE;
	scale = n > 2 ? (unsigned)sqlite3_value_int(values[2]) : scale + MORE_DIGITS;
	unsigned kept = (scale + 8) / 9 * 9; /* further digits are truncated, not rounded */
	if (decimal_divide(&a, &b, kept, DECIMAL_CUT, &r))
		result_decimal(c, &r, scale);
	else
		result_double(c, decimal_double(&a) / decimal_double(&b));
}

static void settled(sqlite3_context *c, int n, sqlite3_value **values)
{
	unsigned subtype = sqlite3_value_subtype(values[0]);
	struct decimal d, r;

	(void)n;
	if (subtype & SUBTYPE_SCALE && argument_decimal(values[0], &d) &&
	    decimal_rescale(&d, (int)(subtype & ~SUBTYPE_SCALE), DECIMAL_ROUND, &r))
		result_decimal(c, &r, r.scale);
	else
		sqlite3_result_value(c, values[0]);
}

/* my_div(a, b[, what]) */
static void divide_whole(sqlite3_context *c, int n, sqlite3_value **values)
{
	struct decimal a, b, r;
	char room[NUMBER_TEXT_MAX];
	bool cut;

	const char *what = what_of(n, values, 2);

	if (!divides(c, n, values))
		return;
	if ((!argument_decimal(values[0], &a) &&
	     !decimal_read(argument_text(values[0], room), &a)) ||
	    (!argument_decimal(values[1], &b) &&
	     !decimal_read(argument_text(values[1], room), &b))) {
		double y = argument_double(values[1]);
		double whole = y != 0 ? trunc(argument_double(values[0]) / y) : 0;
		bool over = !(fabs(whole) < 0x1p64);
		if (y != 0)
			result_whole(c, over ? 0 : (__int128)whole, over, what);
		return;
	}
	if (!decimal_divide_whole(&a, &b, &r, NULL))
		return;
	bool negative = r.negative;
	r.negative = false;
	uint64_t size = decimal_unsigned(&r, &cut);
	result_whole(c, negative ? -(__int128)size : (__int128)size, cut, what);
}

static void modulo(sqlite3_context *c, int n, sqlite3_value **values)
{
	struct decimal a, b, r;

	if (!divides(c, n, values))
		return;
	if (argument_decimal(values[0], &a) && argument_decimal(values[1], &b) &&
	    decimal_divide_whole(&a, &b, NULL, &r)) {
		unsigned x = argument_scale(values[0], &a), y = argument_scale(values[1], &b);
		result_decimal(c, &r, x > y ? x : y);
		return;
	}
	result_double(c, fmod(argument_double(values[0]), argument_double(values[1])));
}

static double round_double(double v, int64_t digits, bool cut)
{
	double unit = pow(10, (double)(digits < 0 ? -digits : digits));
	double scaled = digits < 0 ? v / unit : v * unit;

	if (!isfinite(scaled))
		return digits < 0 ? 0 : v;
	scaled = cut ? trunc(scaled) : nearbyint(scaled);
	return digits < 0 ? scaled * unit : scaled / unit;
}

/* my_round, my_truncate: of one or two arguments */
static void round_number(sqlite3_context *c, int n, sqlite3_value **values)
{
	bool cut = sqlite3_user_data(c) != NULL;
	struct decimal d, r;

	if (argument_any_null(n, values))
		return;
	int64_t digits = n > 1 ? argument_int(values[1]) : 0;
	digits = digits > DECIMAL_SCALE_MAX ? DECIMAL_SCALE_MAX : digits < -400 ? -400 : digits;
	if (!argument_decimal(values[0], &d)) {
		result_double(c, round_double(argument_double(values[0]), digits, cut));
		return;
	}
	unsigned scale = argument_scale(values[0], &d);
	if (sqlite3_value_type(values[0]) == SQLITE_INTEGER && digits > 0 && scale == 0)
		digits = 0;
	if (digits >= (int64_t)d.scale)
		r = d;
	else if (!decimal_rescale(&d, (int)digits, cut ? DECIMAL_CUT : DECIMAL_ROUND, &r))
		return;
	result_decimal(c, &r, digits > 0 ? (unsigned)digits : 0);
}

/* my_ceil, my_floor */
static void whole_number(sqlite3_context *c, int n, sqlite3_value **values)
{
	bool up = sqlite3_user_data(c) != NULL;
	struct decimal d, r;

	if (argument_any_null(n, values))
		return;
	double v = argument_double(values[0]);
	if (argument_decimal(values[0], &d) &&
	    decimal_rescale(&d, 0, up ? DECIMAL_CEIL : DECIMAL_FLOOR, &r))
		result_decimal(c, &r, 0);
	else
		result_double(c, up ? ceil(v) : floor(v));
}

static void absolute(sqlite3_context *c, int n, sqlite3_value **values)
{
	struct decimal d;

	if (argument_any_null(n, values))
		return;
	if (sqlite3_value_type(values[0]) == SQLITE_INTEGER &&
	    sqlite3_value_int64(values[0]) == INT64_MIN) {
		out_of_range(c, "sabs(-9223372036854775808)");
		return;
	}
	if (argument_decimal(values[0], &d)) {
		d.negative = false;
		result_decimal(c, &d, argument_scale(values[0], &d));
	} else {
		result_double(c, fabs(argument_double(values[0])));
	}
}

const struct function_row number_functions[] = {
	{"my_add", 2, calculate, "+", false},	    {"my_add", 3, calculate, "+", false},
	{"my_total", -1, total, NULL, false},	    {"my_subtract", 2, calculate, "-", false},
	{"my_subtract", 3, calculate, "-", false},  {"my_multiply", 2, calculate, "*", false},
	{"my_multiply", 3, calculate, "*", false},  {"my_divide", 2, divide, NULL, false},
	{"my_divide", 3, divide, NULL, false},	    {"my_settled", 1, settled, NULL, false},
	{"my_div", 2, divide_whole, NULL, false},   {"my_div", 3, divide_whole, NULL, false},
	{"my_mod", 2, modulo, NULL, false},	    {"my_round", 1, round_number, NULL, false},
	{"my_round", 2, round_number, NULL, false}, {"my_truncate", 2, round_number, "cut", false},
	{"my_ceil", 1, whole_number, "up", false},  {"my_floor", 1, whole_number, NULL, false},
	{"my_abs", 1, absolute, NULL, false},	    {0},
};
