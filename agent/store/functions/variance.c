#include "agent/store/functions/variance.h"

#include "agent/store/functions/argument.h"

#include <math.h>
#include <string.h>

/* A sum with twice the digits of a double. Taking a large value out of a window would otherwise
 * leave a rounding error that is larger than the variance of the rest. */
struct precise {
	double high, low;
};

struct variance {
	int64_t n, equal_n; /* of the latest values, which are `last` */
	double last;
	double mean, deviations; /* by Welford's method, as in MySQL, until a row leaves */
	struct precise sum, squares;
	bool slides;
};

static void add(struct precise *p, double v)
{
	double total = p->high + v, taken = total - p->high;
	double low = p->low + ((p->high - (total - taken)) + (v - taken));

	p->high = total + low;
	p->low = low - (p->high - total);
}

static void add_product(struct precise *p, double a, double b)
{
	double product = a * b;

	add(p, product);
	add(p, fma(a, b, -product));
}

void variance_step(sqlite3_context *c, int n, sqlite3_value **values)
{
	struct variance *s = sqlite3_aggregate_context(c, sizeof *s);

	if (!s || argument_any_null(n, values))
		return;
	double v = argument_double(values[0]), away = v - s->mean;
	s->n++;
	s->mean += away / (double)s->n;
	s->deviations += away * (v - s->mean);
	s->equal_n = v == s->last ? s->equal_n + 1 : 1;
	s->last = v;
	add(&s->sum, v);
	add_product(&s->squares, v, v);
}

void variance_inverse(sqlite3_context *c, int n, sqlite3_value **values)
{
	struct variance *s = sqlite3_aggregate_context(c, sizeof *s);

	if (!s || argument_any_null(n, values) || s->n == 0)
		return;
	double v = argument_double(values[0]);
	s->slides = true;
	add(&s->sum, -v);
	add_product(&s->squares, -v, v);
	if (--s->n == 0)
		*s = (struct variance){0};
}

/* (n * squares - sum * sum) / n */
static double deviations_of(const struct variance *s)
{
	struct precise p = {0};

	if (!s->slides)
		return s->deviations;
	add_product(&p, (double)s->n, s->squares.high);
	add_product(&p, -s->sum.high, s->sum.high);
	add(&p, (double)s->n * s->squares.low - 2 * s->sum.high * s->sum.low);
	return s->equal_n >= s->n || p.high < 0 ? 0 : p.high / (double)s->n;
}

void variance_final(sqlite3_context *c)
{
	const char *which = sqlite3_user_data(c);
	const struct variance *s = sqlite3_aggregate_context(c, 0);
	bool sample = strstr(which, "samp") != NULL, root = strstr(which, "std") != NULL;

	if (!s || s->n <= sample)
		return;
	double v = deviations_of(s) / (double)(s->n - sample);
	result_double(c, root ? sqrt(v) : v);
}
