/* SUM, AVG and the like, by MySQL's rules: functions.h. Sums of decimals are exact. */
#include "agent/store/functions/aggregate.h"
#include "agent/store/functions/argument.h"
#include "agent/store/functions/variance.h"

#include <math.h>
#include <string.h>

#define MORE_DIGITS 4 /* extra decimal places of an average, unless my_avg is given more */
#define LEAST_SCALE 2 /* see number.c */
#define SCALE_MAX 15
#define EXACT_MAX 1e15 /* a real's digits, without the point */
#define TOTAL_MAX 1e36 /* of a sum's digits */

static const double powers[SCALE_MAX + 1] = {1e0, 1e1, 1e2,  1e3,  1e4,	 1e5,  1e6,  1e7,
					     1e8, 1e9, 1e10, 1e11, 1e12, 1e13, 1e14, 1e15};

/* SQLite's memory for a group is aligned to 8 bytes only. */
typedef __int128 wide __attribute__((aligned(8)));

struct sum {
	int64_t n;
	wide total; /* with `scale` digits after the point, unless `real` */
	int scale;
	bool real, reals; /* `reals`: not all values were integers */
	int more_digits;
	struct decimal more; /* the part of the sum that has too many digits for `total` */
	double real_total;
	double lost; /* rounding error of real_total; added back once rows leave a window */
	bool slides;
	bool unmarked; /* the values have lost their subtypes, and a text is a decimal */
};

static struct decimal total_of(const struct sum *s)
{
	struct decimal high = decimal_of_int((int64_t)(s->total / 1000000000000000000));
	struct decimal low = decimal_of_int((int64_t)(s->total % 1000000000000000000));
	struct decimal unit = decimal_of_int(1000000000000000000);

	/* Neither the product nor the sum can overflow a decimal. */
	decimal_multiply(&high, &unit, &high);
	decimal_add(&high, &low, &high);
	high.scale = (unsigned)s->scale;
	decimal_add(&high, &s->more, &high);
	return high;
}

static void add_real(struct sum *s, double v)
{
	double total = s->real_total + v;

	s->lost += fabs(s->real_total) >= fabs(v) ? s->real_total - total + v
						  : v - total + s->real_total;
	s->real_total = total;
}

static double real_total_of(const struct sum *s)
{
	return s->slides ? s->real_total + s->lost : s->real_total;
}

static void count_real(struct sum *s, double v)
{
	struct decimal d = total_of(s);

	if (!s->real)
		s->real_total = decimal_double(&d);
	s->real = true;
	add_real(s, v);
}

/* Moves the total to `more` before it would overflow. */
static void spill(struct sum *s, double total)
{
	if (total <= TOTAL_MAX)
		return;
	s->more = total_of(s);
	s->total = 0;
}

/* Finds a real's number of decimal places, and gives the sum as many. */
static void count_decimal(struct sum *s, double v)
{
	int scale = s->scale;
	double whole = nearbyint(v * powers[scale]);

	while (whole / powers[scale] != v && fabs(whole) < EXACT_MAX && scale < SCALE_MAX)
		whole = nearbyint(v * powers[++scale]);
	double total = fabs((double)s->total) * powers[scale - s->scale];
	if (whole / powers[scale] != v || fabs(whole) >= EXACT_MAX) {
		char text[NUMBER_TEXT_MAX];
		struct decimal d;
		if (!(decimal_of_double(v, &d) ||
		      decimal_read(slice_of(text, number_text(v, text)), &d)) ||
		    !decimal_add(&s->more, &d, &s->more))
			count_real(s, v);
		return;
	}
	spill(s, total);
	s->total = s->total * (int64_t)powers[scale - s->scale] + (int64_t)whole;
	s->scale = scale;
}

static void count_integer(struct sum *s, wide v)
{
	spill(s, fabs((double)s->total));
	s->total += v * (int64_t)powers[s->scale];
}

/* Adds the value to the sum if it is a decimal string or a large integer. */
static bool count_exact(struct sum *s, sqlite3_value *v, bool leaves)
{
	uint64_t large;
	struct decimal d;

	bool unmarked = s->unmarked && sqlite3_value_type(v) == SQLITE_TEXT;
	if (s->real || !(unmarked || argument_is_exact(v) || argument_large(v, &large)) ||
	    !(unmarked ? decimal_read(argument_text(v, NULL), &d) > 0 : argument_decimal(v, &d)))
		return false;
	return leaves ? decimal_subtract(&s->more, &d, &s->more)
		      : decimal_add(&s->more, &d, &s->more);
}

static void sum_step(sqlite3_context *c, int n, sqlite3_value **values)
{
	struct sum *s = sqlite3_aggregate_context(c, sizeof *s);

	if (!s || argument_any_null(n, values))
		return;
	int type = sqlite3_value_type(values[0]);
	s->n++;
	s->reals |= type == SQLITE_FLOAT;
	s->more_digits = n > 1 ? sqlite3_value_int(values[1]) : MORE_DIGITS;
	bool is_number = type == SQLITE_INTEGER || type == SQLITE_FLOAT;
	if (!is_number && count_exact(s, values[0], false))
		return;
	double v = is_number ? sqlite3_value_double(values[0]) : argument_double(values[0]);
	if (s->real || type == SQLITE_TEXT || type == SQLITE_BLOB ||
	    sqlite3_value_subtype(values[0]) == SUBTYPE_DOUBLE)
		count_real(s, v);
	else if (type == SQLITE_INTEGER)
		count_integer(s, sqlite3_value_int64(values[0]));
	else
		count_decimal(s, v);
}

static void unmarked_step(sqlite3_context *c, int n, sqlite3_value **values)
{
	struct sum *s = sqlite3_aggregate_context(c, sizeof *s);

	if (s)
		s->unmarked = true;
	sum_step(c, n, values);
}

/* A row leaves the window. */
static void sum_inverse(sqlite3_context *c, int n, sqlite3_value **values)
{
	struct sum *s = sqlite3_aggregate_context(c, sizeof *s);

	if (!s || argument_any_null(n, values) || s->n == 0)
		return;
	double v = argument_double(values[0]);
	s->n--;
	s->slides = true;
	if (s->real)
		add_real(s, -v);
	else if (count_exact(s, values[0], true))
		return;
	else if (sqlite3_value_type(values[0]) == SQLITE_INTEGER)
		count_integer(s, -(wide)sqlite3_value_int64(values[0]));
	else
		count_decimal(s, -v);
}

static unsigned scale_of(const struct sum *s)
{
	return s->more.scale > (unsigned)s->scale   ? s->more.scale
	       : s->reals && s->scale < LEAST_SCALE ? LEAST_SCALE
						    : (unsigned)s->scale;
}

static void sum_final(sqlite3_context *c)
{
	struct sum *s = sqlite3_aggregate_context(c, 0);

	if (!s || s->n == 0)
		return;
	struct decimal d = total_of(s);
	if (s->real)
		result_double(c, real_total_of(s));
	else
		result_decimal(c, &d, scale_of(s));
}

static void average_final(sqlite3_context *c)
{
	struct sum *s = sqlite3_aggregate_context(c, 0);

	if (!s || s->n == 0)
		return;
	struct decimal d = total_of(s), n = decimal_of_int(s->n);
	unsigned scale = scale_of(s) + (unsigned)s->more_digits;
	/* If the planner has given a number of digits, the average is truncated to that scale. */
	bool cuts = sqlite3_user_data(c) && s->more_digits < DECIMAL_SCALE_MAX;
	scale = cuts ? (unsigned)s->more_digits : scale;
	if (!s->real && decimal_divide(&d, &n, scale, cuts ? DECIMAL_CUT : DECIMAL_ROUND, &d))
		result_decimal(c, &d, scale);
	else
		result_double(c, real_total_of(s) / (double)s->n);
}

/* Counts the rows that have each bit set, so that a row can be removed from a window again. */
struct bits {
	int64_t rows_n, ones_n[64];
};

static void count_bits(sqlite3_context *c, sqlite3_value *value, int by)
{
	struct bits *b = sqlite3_aggregate_context(c, sizeof *b);

	if (!b || argument_null(value))
		return;
	b->rows_n += by;
	for (uint64_t v = argument_bits(value); v; v &= v - 1)
		b->ones_n[__builtin_ctzll(v)] += by;
}

/* my_bit_and_all, my_bit_or_all, my_bit_xor_all */
static void bits_step(sqlite3_context *c, int n, sqlite3_value **values)
{
	(void)n;
	count_bits(c, values[0], 1);
}

static void bits_inverse(sqlite3_context *c, int n, sqlite3_value **values)
{
	(void)n;
	count_bits(c, values[0], -1);
}

static void bits_final(sqlite3_context *c)
{
	static const struct bits none;
	const struct bits *b = sqlite3_aggregate_context(c, 0);
	char operation = *(const char *)sqlite3_user_data(c);
	uint64_t v = 0;

	b = b ? b : &none;
	for (int i = 0; i < 64; i++) {
		int64_t n = b->ones_n[i];
		v |= (uint64_t)(operation == '&'   ? n == b->rows_n
				: operation == '|' ? n > 0
						   : n & 1)
		     << i;
	}
	result_unsigned(c, v);
}

/* my_tuple(a, b …): one value for each combination, for COUNT(DISTINCT a, b); NULL if one is NULL
 */
static void tuple(sqlite3_context *c, int n, sqlite3_value **values)
{
	char room[NUMBER_TEXT_MAX];
	struct buf b;

	if (argument_any_null(n, values))
		return;
	result_init(c, &b);
	for (int i = 0; i < n; i++) {
		struct slice text = argument_text(values[i], room);
		buf_printf(&b, "%zu:", text.n);
		buf_append(&b, text.p, text.n);
	}
	result_blob(c, &b);
}

struct only {
	sqlite3_value *value;
	bool any;
};

/* my_only(x): the value of a subquery, which has at most one row */
static void only_step(sqlite3_context *c, int n, sqlite3_value **values)
{
	struct only *o = sqlite3_aggregate_context(c, sizeof *o);

	(void)n;
	if (o && o->any)
		result_error(c, 1242, "21000", "Subquery returns more than 1 row");
	else if (o)
		o->value = sqlite3_value_dup(values[0]);
	if (o)
		o->any = true;
}

static void only_final(sqlite3_context *c)
{
	struct only *o = sqlite3_aggregate_context(c, 0);

	if (o && o->value)
		sqlite3_result_value(c, o->value);
	if (o)
		sqlite3_value_free(o->value);
}

/* --- the first row's value --- */

static void first_step(sqlite3_context *c, int n, sqlite3_value **values)
{
	sqlite3_value **first = sqlite3_aggregate_context(c, sizeof *first);

	if (n == 1 && first && !*first)
		*first = sqlite3_value_dup(values[0]);
}

static void first_final(sqlite3_context *c)
{
	sqlite3_value **first = sqlite3_aggregate_context(c, 0);

	if (!first || !*first)
		return;
	sqlite3_result_value(c, *first);
	sqlite3_value_free(*first);
	*first = NULL;
}

struct aggregate_function {
	const char *name;
	void (*step)(sqlite3_context *c, int n, sqlite3_value **values);
	void (*final)(sqlite3_context *c);
	const char *word;
	void (*inverse)(sqlite3_context *c, int n, sqlite3_value **values); /* NULL: no window */
};

static const struct aggregate_function aggregates[] = {
	{"my_sum", sum_step, sum_final, NULL, sum_inverse},
	{"my_avg", sum_step, average_final, NULL, sum_inverse},
	{"my_avg", sum_step, average_final, "2", sum_inverse}, /* (x, digits) */
	{"my_variance", variance_step, variance_final, "var", variance_inverse},
	{"my_var_samp", variance_step, variance_final, "var samp", variance_inverse},
	{"my_std", variance_step, variance_final, "std", variance_inverse},
	{"my_stddev_samp", variance_step, variance_final, "std samp", variance_inverse},
	{"my_first", first_step, first_final, NULL, NULL},
	{"my_only", only_step, only_final, NULL, NULL},
	{"my_bit_and_all", bits_step, bits_final, "&", bits_inverse},
	{"my_bit_or_all", bits_step, bits_final, "|", bits_inverse},
	{"my_bit_xor_all", bits_step, bits_final, "^", bits_inverse},
};

/* SQLite evaluates the arguments of a window function that reads subtypes again when a row leaves
 * the frame, and a subquery among them then sees the wrong row. For my_once_sum and so on, it
 * stores the arguments instead. */
static bool add(sqlite3 *db, const struct aggregate_function *a, bool once)
{
	int flags = SQLITE_UTF8 | SQLITE_INNOCUOUS | SQLITE_RESULT_SUBTYPE |
		    (once ? 0 : SQLITE_SUBTYPE);
	int arguments = a->word && strcmp(a->word, "2") == 0 ? 2 : 1;
	char name[32];

	sqlite3_snprintf(sizeof name, name, once ? "my_once_%s" : "my_%s", a->name + strlen("my_"));
	return sqlite3_create_window_function(
		       db, name, arguments, flags, (void *)(uintptr_t)a->word,
		       once && a->step == sum_step ? unmarked_step : a->step, a->final,
		       a->inverse ? a->final : NULL, a->inverse, NULL) == SQLITE_OK;
}

int functions_register_aggregate(sqlite3 *db, struct err *e)
{
	static const struct function_row tuples[] = {{"my_tuple", -1, tuple, NULL, false}, {0}};

	for (size_t i = 0; i < sizeof aggregates / sizeof aggregates[0]; i++)
		if (!add(db, &aggregates[i], false) ||
		    (aggregates[i].inverse && !add(db, &aggregates[i], true)))
			return err_set(e, ERR_NOMEM, "no memory for SQL functions");
	return functions_add(db, tuples, e);
}
