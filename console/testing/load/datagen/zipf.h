/* Random numbers from 1 to n, of which k has a share of 1/k^skew (Zipf), in constant time and
 * memory: rejection-inversion (Hörmann, Derflinger: Rejection-Inversion to Generate Variates from
 * Monotone Discrete Distributions, 1996).
 *
 * Computed with additions, multiplications and divisions only, so that every machine gets the same.
 * Pure. */
#ifndef DROVER_CONSOLE_TESTING_LOAD_DATAGEN_ZIPF_H
#define DROVER_CONSOLE_TESTING_LOAD_DATAGEN_ZIPF_H

#include <stdint.h>

#define ZIPF_SKEW_MAX 10

struct zipf {
	double skew;
	double n;
	double first,
		last; /* A(1.5) - 1 and A(n + 0.5); A(x): the area under the curve from 1 to x */
	double sure;  /* a number this close to the drawn point needs no further check */
};

/* n: 1 to 2^52; skew: above 0 and up to ZIPF_SKEW_MAX. */
void zipf_init(struct zipf *z, uint64_t n, double skew);
/* The number that belongs to a random number; equal ones give equal results. */
uint64_t zipf_at(const struct zipf *z, uint64_t random);

#endif
