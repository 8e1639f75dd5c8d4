/* Reproducible random numbers: splitmix64 (Steele, Lea, Flood 2014). The same seed gives the same
 * numbers on every machine. For schedules and choices that a seed must reproduce; not for
 * security. */
#ifndef DROVER_COMMON_PRNG_H
#define DROVER_COMMON_PRNG_H

#include <stdint.h>

struct prng {
	uint64_t state; /* the seed at first */
};

static inline uint64_t prng_next(struct prng *d)
{
	uint64_t z = (d->state += UINT64_C(0x9e3779b97f4a7c15));

	z = (z ^ (z >> 30)) * UINT64_C(0xbf58476d1ce4e5b9);
	z = (z ^ (z >> 27)) * UINT64_C(0x94d049bb133111eb);
	return z ^ (z >> 31);
}

/* 0 to n-1; n > 0. */
static inline uint32_t prng_below(struct prng *d, uint32_t n)
{
	return (uint32_t)((prng_next(d) >> 32) * n >> 32);
}

/* least to most, both inclusive. */
static inline uint32_t prng_between(struct prng *d, uint32_t least, uint32_t most)
{
	return least + prng_below(d, most - least + 1);
}

static inline bool prng_chance(struct prng *d, unsigned percent)
{
	return prng_below(d, 100) < percent;
}

#endif
