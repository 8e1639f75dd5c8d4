#include "console/testing/load/datagen/zipf.h"

#include "console/testing/load/datagen/mix.h"

#include <math.h>

#define LN2 0.69314718055994530942
#define NEAR_ZERO 1e-4 /* below this, series are more exact than differences */

/* Natural logarithm of x > 0. With x = m * 2^e and s = (m - 1) / (m + 1), ln m is
 * 2 * (s + s^3/3 + s^5/5 + ...). */
static double ln(double x)
{
	int exponent;
	double m = frexp(x, &exponent); /* exact */

	if (m < 0.70710678118654752) {
		m *= 2;
		exponent--;
	}
	double s = (m - 1) / (m + 1), square = s * s, sum = 0;
	for (int i = 21; i > 0; i -= 2)
		sum = sum * square + 1.0 / i;
	return 2 * s * sum + exponent * LN2;
}

static double e_to(double x)
{
	if (x < -700)
		return 0;
	if (x > 700)
		x = 700;
	int exponent = (int)(x / LN2 + (x < 0 ? -0.5 : 0.5));
	double rest = x - exponent * LN2, sum = 1;
	for (int i = 14; i > 0; i--)
		sum = 1 + sum * rest / i;
	return ldexp(sum, exponent); /* exact */
}

/* ln(1 + t) / t */
static double ln_share(double t)
{
	if (t > NEAR_ZERO || t < -NEAR_ZERO)
		return ln(1 + t) / t;
	return 1 - t * (0.5 - t * (1.0 / 3 - t / 4));
}

/* (e^t - 1) / t */
static double e_share(double t)
{
	if (t > NEAR_ZERO || t < -NEAR_ZERO)
		return (e_to(t) - 1) / t;
	return 1 + t / 2 * (1 + t / 3 * (1 + t / 4));
}

/* x^-skew, the height of the curve */
static double height(const struct zipf *z, double x)
{
	return e_to(-z->skew * ln(x));
}

/* The area under the curve from 1 to x, also where skew is 1. */
static double area(const struct zipf *z, double x)
{
	double l = ln(x);

	return e_share((1 - z->skew) * l) * l;
}

/* The x up to which the area is this. */
static double point(const struct zipf *z, double of_area)
{
	double t = of_area * (1 - z->skew);

	/* With a skew above 1 the total area is finite, and rounding may exceed it. */
	if (t <= -1 + 1e-15)
		return z->n;
	return e_to(ln_share(t) * of_area);
}

void zipf_init(struct zipf *z, uint64_t n, double skew)
{
	*z = (struct zipf){.skew = skew, .n = (double)n};
	z->first = area(z, 1.5) - 1;
	z->last = area(z, z->n + 0.5);
	z->sure = 2 - point(z, area(z, 2.5) - height(z, 2));
}

uint64_t zipf_at(const struct zipf *z, uint64_t random)
{
	for (uint64_t i = 1;; i++) {
		/* The greatest areas belong to the rarest numbers. */
		double share = (double)(random >> 11) * 0x1p-53;
		double at = z->last + share * (z->first - z->last);
		double x = point(z, at);
		double k = (double)(uint64_t)(x + 0.5);
		if (k < 1)
			k = 1;
		if (k > z->n)
			k = z->n;
		/* More than a thousand refusals in a row are practically impossible. */
		if (k - x <= z->sure || at >= area(z, k + 0.5) - height(z, k) || i == 1000)
			return (uint64_t)k;
		random = mix_at(random, i);
	}
}
