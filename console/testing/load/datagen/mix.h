/* Random numbers that can be had in any order: number n of a series is computed from its seed and n
 * alone. The series is that of common/prng.h. Pure, and the same on every machine. */
#ifndef DROVER_CONSOLE_TESTING_LOAD_DATAGEN_MIX_H
#define DROVER_CONSOLE_TESTING_LOAD_DATAGEN_MIX_H

#include "common/prng.h"

#define MIX_STEP UINT64_C(0x9e3779b97f4a7c15) /* 2^64 divided by the golden ratio */

/* Number n of the series with this seed. Different n give different numbers. */
static inline uint64_t mix_at(uint64_t seed, uint64_t n)
{
	struct prng p = {seed + n * MIX_STEP};

	return prng_next(&p);
}

/* The n for which mix_at gives this number. */
uint64_t mix_find(uint64_t seed, uint64_t number);

/* Another seed for each text. */
uint64_t mix_text(uint64_t seed, const char *text);

/* The upper half of a product: turns a random number into one from 0 to n-1. */
static inline uint64_t mix_below(uint64_t number, uint64_t n)
{
	return (uint64_t)((unsigned __int128)number * n >> 64);
}

/* The same from 0 to last, which may be the greatest of all numbers. */
static inline uint64_t mix_upto(uint64_t number, uint64_t last)
{
	return (uint64_t)(((unsigned __int128)number * last + number) >> 64);
}

#endif
