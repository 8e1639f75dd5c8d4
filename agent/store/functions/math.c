/* Roots, logarithms, angles, bits, bases and choices among numbers, by MySQL's rules: functions.h.
 */
#include "agent/store/functions/argument.h"
#include "agent/store/functions/functions.h"
#include "agent/store/functions/many.h"
#include "common/mysql/letters.h"

#include <math.h>
#include <string.h>

/* --- functions of reals --- */

static double cotangent(double v)
{
	return 1 / tan(v);
}

static double degrees(double v)
{
	return v * 180 / M_PI;
}

static double radians(double v)
{
	return v * M_PI / 180;
}

struct real_function {
	const char *name;
	double (*call)(double v);
	double least, most; /* NULL outside of them */
};

static const struct real_function reals[] = {
	{"sqrt", sqrt, 0, INFINITY},
	{"exp", exp, -INFINITY, INFINITY},
	{"sin", sin, -INFINITY, INFINITY},
	{"cos", cos, -INFINITY, INFINITY},
	{"tan", tan, -INFINITY, INFINITY},
	{"cot", cotangent, -INFINITY, INFINITY},
	{"asin", asin, -1, 1},
	{"acos", acos, -1, 1},
	{"atan", atan, -INFINITY, INFINITY},
	{"degrees", degrees, -INFINITY, INFINITY},
	{"radians", radians, -INFINITY, INFINITY},
	{"ln", log, 5e-324, INFINITY},
	{"log2", log2, 5e-324, INFINITY},
	{"log10", log10, 5e-324, INFINITY},
};

static void real_function(sqlite3_context *c, int n, sqlite3_value **values)
{
	const char *name = sqlite3_user_data(c);

	if (argument_any_null(n, values))
		return;
	double v = argument_double(values[0]);
	for (size_t i = 0; i < sizeof reals / sizeof reals[0]; i++)
		if (strcmp(reals[i].name, name) == 0 && v >= reals[i].least && v <= reals[i].most)
			result_double(c, reals[i].call(v));
}

/* my_log(x), my_log(base, x) */
static void logarithm(sqlite3_context *c, int n, sqlite3_value **values)
{
	if (argument_any_null(n, values))
		return;
	double v = argument_double(values[n - 1]), base = n > 1 ? argument_double(values[0]) : M_E;
	if (v > 0 && base > 0 && base != 1)
		result_double(c, n > 1 ? log(v) / log(base) : log(v));
}

/* my_positive(x): x, as the argument of a logarithm in a strict write */
static void positive(sqlite3_context *c, int n, sqlite3_value **values)
{
	if (!argument_any_null(n, values) && argument_double(values[0]) <= 0)
		result_error(c, 3020, "2201E", "Invalid argument for logarithm");
	else
		sqlite3_result_value(c, values[0]);
}

static void power(sqlite3_context *c, int n, sqlite3_value **values)
{
	if (!argument_any_null(n, values))
		result_double(c, pow(argument_double(values[0]), argument_double(values[1])));
}

static void atan_2(sqlite3_context *c, int n, sqlite3_value **values)
{
	if (!argument_any_null(n, values))
		result_double(c, atan2(argument_double(values[0]), argument_double(values[1])));
}

static void sign(sqlite3_context *c, int n, sqlite3_value **values)
{
	if (argument_any_null(n, values))
		return;
	double v = argument_double(values[0]);
	sqlite3_result_int(c, (v > 0) - (v < 0));
}

/* --- rand(seed): MySQL's series, one for each place in the statement --- */

#define SERIES_MOST 0x3fffffffu

struct math_series {
	uint64_t first, second;
};

static void random_number(sqlite3_context *c, int n, sqlite3_value **values)
{
	struct math_series *s = sqlite3_get_auxdata(c, 0), own;

	(void)n;
	if (!s) {
		uint32_t seed = (uint32_t)argument_int(values[0]);
		own.first = (uint32_t)(seed * 0x10001u + 55555555u) % SERIES_MOST;
		own.second = (uint32_t)(seed * 0x10000001u) % SERIES_MOST;
		s = &own;
	}
	s->first = (s->first * 3 + s->second) % SERIES_MOST;
	s->second = (s->first + s->second + 33) % SERIES_MOST;
	sqlite3_result_double(c, (double)s->first / SERIES_MOST);
	if (s == &own && (s = sqlite3_malloc(sizeof own))) {
		*s = own;
		sqlite3_set_auxdata(c, 0, s, sqlite3_free);
	}
}

/* --- bits and bases --- */

static void bits(sqlite3_context *c, int n, sqlite3_value **values)
{
	char operation = *(const char *)sqlite3_user_data(c);

	if (argument_any_null(n, values))
		return;
	uint64_t a = argument_bits(values[0]), b = n > 1 ? argument_bits(values[1]) : 0;
	uint64_t r = operation == '^'	? a ^ b
		     : operation == '~' ? ~a
		     : operation == '&' ? a & b
		     : operation == '|' ? a | b
		     : operation == '#' ? (uint64_t)__builtin_popcountll(a)
		     : b > 63		? 0
		     : operation == '<' ? a << b
					: a >> b;
	result_unsigned(c, r);
}

/* The byte at i of a string that has been shifted. */
static uint8_t shifted_byte(struct slice s, size_t i, uint64_t bits, bool left)
{
	uint64_t from = left ? i + bits / 8 : i - bits / 8 - 1; /* beyond either end, bytes are 0 */
	unsigned pair = (from < s.n ? s.p[from] << 8 : 0) | (from + 1 < s.n ? s.p[from + 1] : 0);

	return (uint8_t)(pair >> (left ? 8 - bits % 8 : bits % 8));
}

/* my_bytewise(sign, a, b): & | ^ of two binary strings, the shifts < > of a by b bits, and ~ and
 * the bit count # of a. */
static void bytewise(sqlite3_context *c, int n, sqlite3_value **values)
{
	char rooms[3][NUMBER_TEXT_MAX];
	struct buf result;
	int64_t count = 0;

	if (argument_any_null(n, values))
		return;
	struct slice name = argument_text(values[0], rooms[0]),
		     a = argument_text(values[1], rooms[1]);
	uint8_t sign = name.n ? *name.p : '#';
	bool shifts = sign == '<' || sign == '>';
	uint64_t bits = shifts ? argument_bits(values[2]) : 0;
	struct slice b =
		shifts || sign == '~' || sign == '#' ? a : argument_text(values[2], rooms[2]);
	if (a.n != b.n) {
		result_error(c, 3513, "HY000",
			     "Binary operands of bitwise operators must be of equal length");
		return;
	}

	result_init(c, &result);
	for (size_t i = 0; i < a.n; i++) {
		uint8_t x = a.p[i], y = b.p[i];
		uint8_t byte = shifts ? shifted_byte(a, i, bits, sign == '<')
				      : (uint8_t)(sign == '&'	? x & y
						  : sign == '|' ? x | y
						  : sign == '^' ? x ^ y
								: ~x);
		count += __builtin_popcount(x);
		buf_append(&result, &byte, 1);
	}
	result_blob(c, &result);
	if (sign == '#')
		sqlite3_result_int64(c, count);
}

/* my_bits(x'0102'): the number that the bytes make */
static void number_of_bytes(sqlite3_context *c, int n, sqlite3_value **values)
{
	char room[NUMBER_TEXT_MAX];
	uint64_t v = 0;

	if (argument_any_null(n, values))
		return;
	struct slice bytes = argument_text(values[0], room);
	for (size_t i = 0; i < bytes.n; i++)
		v = v << 8 | bytes.p[i];
	result_unsigned(c, v);
}

/* conv(text, from, to): a negative base means numbers with a sign */
static void convert_base(sqlite3_context *c, int n, sqlite3_value **values)
{
	char room[NUMBER_TEXT_MAX], text[NUMBER_DIGITS_MAX + 1];
	bool minus;

	if (argument_any_null(n, values))
		return;
	int64_t from = argument_int(values[1]), to = argument_int(values[2]);
	struct slice digits = argument_text(values[0], room);
	if (from < -36 || from > 36 || to < -36 || to > 36 || digits.n == 0)
		return;
	int64_t from_size = from < 0 ? -from : from, to_size = to < 0 ? -to : to;
	if (from_size < 2 || to_size < 2)
		return;
	uint64_t v = number_from_base(digits, (unsigned)from_size, &minus);
	v = minus ? 0 - v : v;
	bool negative = to < 0 && (int64_t)v < 0;
	text[0] = '-';
	size_t length = number_in_base(negative ? 0 - v : v, (unsigned)to_size, text + 1);
	result_slice(c, slice_of(text + !negative, length + negative), false);
}

/* my_bin, my_oct */
static void in_base(sqlite3_context *c, int n, sqlite3_value **values)
{
	unsigned base = strcmp(sqlite3_user_data(c), "2") == 0 ? 2 : 8;
	char text[NUMBER_DIGITS_MAX];

	if (argument_any_null(n, values))
		return;
	/* BIN() and OCT() truncate a fraction instead of rounding it. */
	uint64_t v = sqlite3_value_type(values[0]) == SQLITE_FLOAT
			     ? (uint64_t)trunc(argument_double(values[0]))
			     : argument_bits(values[0]);
	result_slice(c, slice_of(text, number_in_base(v, base, text)), false);
}

static void hex(sqlite3_context *c, int n, sqlite3_value **values)
{
	static const char digits[] = "0123456789ABCDEF";
	char room[NUMBER_TEXT_MAX], text[NUMBER_DIGITS_MAX];
	struct buf b;

	if (argument_any_null(n, values))
		return;
	int type = sqlite3_value_type(values[0]);
	if (type == SQLITE_INTEGER || type == SQLITE_FLOAT || argument_is_exact(values[0])) {
		uint64_t v = argument_bits(values[0]);
		result_slice(c, slice_of(text, number_in_base(v, 16, text)), false);
		return;
	}
	struct slice bytes = argument_text(values[0], room);
	result_init(c, &b);
	uint8_t *to = buf_reserve(&b, 2 * bytes.n);
	for (size_t i = 0; to && i < bytes.n; i++) {
		*to++ = (uint8_t)digits[bytes.p[i] >> 4];
		*to++ = (uint8_t)digits[bytes.p[i] & 15];
	}
	b.len += to ? 2 * bytes.n : 0;
	result_text(c, &b);
}

/* --- choices --- */

static bool is_number(sqlite3_value *v)
{
	int type = sqlite3_value_type(v);
	uint64_t large;

	return type == SQLITE_INTEGER || type == SQLITE_FLOAT || argument_is_exact(v) ||
	       argument_large(v, &large);
}

static int compare_numbers(sqlite3_value *a, sqlite3_value *b)
{
	double x = argument_double(a), y = argument_double(b);
	struct decimal c, d;

	if (argument_decimal(a, &c) && argument_decimal(b, &d))
		return decimal_compare(&c, &d);
	return (x > y) - (x < y);
}

/* my_greatest, my_least: as numbers if one of them is a number, else by their bytes; with the
 * suffix _time as times, with _ci without regard to case, and with _bytes even if eight of them
 * look like a large integer */
static void choose(sqlite3_context *c, int n, sqlite3_value **values)
{
	const char *how = sqlite3_user_data(c);
	bool greatest = how[0] == '>', numbers = false;
	char room[NUMBER_TEXT_MAX];
	int best = 0;

	if (n < 1 || argument_any_null(n, values))
		return;
	for (int i = 0; i < n && how[1] != 'b'; i++)
		numbers |= is_number(values[i]);
	for (int i = 1; i < n; i++) {
		bool more;
		if (numbers) {
			int order = compare_numbers(values[i], values[best]);
			more = greatest ? order > 0 : order < 0;
		} else {
			struct slice a = argument_text(values[i], room);
			struct slice b = argument_text(values[best], room);
			int order = memcmp(a.p, b.p, a.n < b.n ? a.n : b.n);
			order = how[1] == 't'	? moment_compare_times(a, b)
				: how[1] == 'c' ? letters_compare(a, b)
				: order		? order
						: (a.n > b.n) - (a.n < b.n);
			more = greatest ? order > 0 : order < 0;
		}
		best = more ? i : best;
	}
	if (numbers && !is_number(values[best]))
		result_double(c, argument_double(values[best]));
	else
		sqlite3_result_value(c, values[best]);
}

/* my_interval(x, 1, 10, 100): how many of the others are not larger */
static void place(sqlite3_context *c, int n, sqlite3_value **values)
{
	int at = 1;

	if (many_spread(c, n, values, place))
		return;
	if (n > 0 && argument_any_null(1, values)) {
		sqlite3_result_int(c, -1);
		return;
	}
	while (at < n && (argument_any_null(1, values + at) ||
			  argument_double(values[at]) <= argument_double(values[0])))
		at++;
	sqlite3_result_int(c, at - 1);
}

static void exclusive_or(sqlite3_context *c, int n, sqlite3_value **values)
{
	if (!argument_any_null(n, values))
		sqlite3_result_int(c, (argument_double(values[0]) != 0) !=
					      (argument_double(values[1]) != 0));
}

const struct function_row math_functions[] = {
	{"my_sqrt", 1, real_function, "sqrt", false},
	{"my_exp", 1, real_function, "exp", false},
	{"my_sin", 1, real_function, "sin", false},
	{"my_cos", 1, real_function, "cos", false},
	{"my_tan", 1, real_function, "tan", false},
	{"my_cot", 1, real_function, "cot", false},
	{"my_asin", 1, real_function, "asin", false},
	{"my_acos", 1, real_function, "acos", false},
	{"my_atan", 1, real_function, "atan", false},
	{"my_atan", 2, atan_2, NULL, false},
	{"my_degrees", 1, real_function, "degrees", false},
	{"my_radians", 1, real_function, "radians", false},
	{"my_ln", 1, real_function, "ln", false},
	{"my_log2", 1, real_function, "log2", false},
	{"my_log10", 1, real_function, "log10", false},
	{"my_positive", 1, positive, NULL, false},
	{"my_log", 1, logarithm, NULL, false},
	{"my_log", 2, logarithm, NULL, false},
	{"my_pow", 2, power, NULL, false},
	{"my_sign", 1, sign, NULL, false},
	{"my_rand", 1, random_number, NULL, true},
	{"my_bit_xor", 2, bits, "^", false},
	{"my_bit_and", 2, bits, "&", false},
	{"my_bit_or", 2, bits, "|", false},
	{"my_bit_not", 1, bits, "~", false},
	{"my_shift_left", 2, bits, "<", false},
	{"my_shift_right", 2, bits, ">", false},
	{"my_bytewise", 3, bytewise, NULL, false},
	{"my_bit_count", 1, bits, "#", false},
	{"my_bits", 1, number_of_bytes, NULL, false},
	{"my_conv", 3, convert_base, NULL, false},
	{"my_bin", 1, in_base, "2", false},
	{"my_oct", 1, in_base, "8", false},
	{"my_hex", 1, hex, NULL, false},
	{"my_greatest", -1, choose, ">", false},
	{"my_greatest_time", -1, choose, ">t", false},
	{"my_greatest_ci", -1, choose, ">c", false},
	{"my_greatest_bytes", -1, choose, ">b", false},
	{"my_least_bytes", -1, choose, "<b", false},
	{"my_least", -1, choose, "<", false},
	{"my_least_time", -1, choose, "<t", false},
	{"my_least_ci", -1, choose, "<c", false},
	{"my_interval", -1, place, NULL, false},
	{"my_xor", 2, exclusive_or, NULL, false},
	{0},
};
