/* Exact decimal numbers with MySQL's precision: 65 digits, 38 of them behind the point.
 *
 * Everything rounds half away from zero. Operations return false when the result is too large, and
 * then leave *ret unchanged. Pure.
 */
#ifndef DROVER_COMMON_MYSQL_DECIMAL_H
#define DROVER_COMMON_MYSQL_DECIMAL_H

#include "common/buf.h"

#define DECIMAL_DIGITS_MAX 65
#define DECIMAL_SCALE_MAX 38
#define DECIMAL_TEXT_MAX 112

#define DECIMAL_LIMBS 18 /* of nine digits; room for a product before it is rounded */

enum decimal_rounding { DECIMAL_ROUND, DECIMAL_CUT, DECIMAL_CEIL, DECIMAL_FLOOR };

struct decimal {
	bool negative; /* never with a zero */
	unsigned scale;
	uint32_t limbs[DECIMAL_LIMBS]; /* the digits without the point, the least ones first */
};

struct decimal decimal_of_int(int64_t v);
struct decimal decimal_of_unsigned(uint64_t v);
/* Reads the number at the start of the text, after blanks: "-1.50", "1e3". Returns the bytes used;
 * 0: there is none, or it is too large. Digits beyond the scale's maximum are rounded. */
size_t decimal_read(struct slice text, struct decimal *ret);
/* The same, but a number that is too large becomes the largest one. */
size_t decimal_read_capped(struct slice text, struct decimal *ret, bool *ret_capped);
/* The largest value of a DECIMAL(digits, scale). */
struct decimal decimal_largest(unsigned digits, unsigned scale);
/* The shortest decimal that converts to exactly `v`, such as 0.1. false: it would need more than 15
 * digits. */
bool decimal_of_double(double v, struct decimal *ret);
/* The other way round. false: decimal_of_double would not give this number again. */
bool decimal_as_double(const struct decimal *a, double *ret);

bool decimal_add(const struct decimal *a, const struct decimal *b, struct decimal *ret);
bool decimal_subtract(const struct decimal *a, const struct decimal *b, struct decimal *ret);
bool decimal_multiply(const struct decimal *a, const struct decimal *b, struct decimal *ret);
/* With `scale` digits behind the point. Also false when b is zero. */
bool decimal_divide(const struct decimal *a, const struct decimal *b, unsigned scale,
		    enum decimal_rounding how, struct decimal *ret);
/* The whole quotient, cut towards zero, and the rest with the sign of a. Either may be NULL. */
bool decimal_divide_whole(const struct decimal *a, const struct decimal *b,
			  struct decimal *ret_quotient, struct decimal *ret_rest);

/* Gives it `scale` digits behind the point; a negative scale rounds to tens, hundreds … and leaves
 * none. */
bool decimal_rescale(const struct decimal *a, int scale, enum decimal_rounding how,
		     struct decimal *ret);

int decimal_compare(const struct decimal *a, const struct decimal *b); /* -1, 0, 1 */
bool decimal_is_zero(const struct decimal *a);

/* A value out of range is clamped, and *ret_cut is set. */
int64_t decimal_int(const struct decimal *a, bool *ret_cut);
uint64_t decimal_unsigned(const struct decimal *a, bool *ret_cut);
double decimal_double(const struct decimal *a);
/* Into DECIMAL_TEXT_MAX bytes; returns the length. */
size_t decimal_text(const struct decimal *a, char *ret_text);

/* A text that sorts as the number does among others with as many digits before and behind the
 * point, with zeros in front: 0012.50. Negative ones have a minus, letters for digits (a is 9, j is
 * 0) and a ~ at their end. Into DECIMAL_KEY_MAX bytes; returns the length. */
#define DECIMAL_KEY_MAX (DECIMAL_TEXT_MAX + DECIMAL_DIGITS_MAX + DECIMAL_SCALE_MAX)
size_t decimal_key(const struct decimal *a, unsigned whole, unsigned scale, char *ret_text);
/* Reads it, or any number. As decimal_read. */
size_t decimal_read_key(struct slice text, struct decimal *ret);

#endif
