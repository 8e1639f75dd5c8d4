#include "console/testing/load/datagen/mix.h"

/* Undoes x ^ x >> shift. */
static uint64_t unshift(uint64_t x, unsigned shift)
{
	uint64_t found = x;

	for (unsigned done = shift; done < 64; done += shift)
		found = x ^ found >> shift;
	return found;
}

/* Each step of prng_next can be undone: the factors are odd, so they have inverses modulo 2^64. */
uint64_t mix_find(uint64_t seed, uint64_t number)
{
	uint64_t z = unshift(number, 31);

	z = unshift(z * UINT64_C(0x319642b2d24d8ec3), 27);
	z = unshift(z * UINT64_C(0x96de1b173f119089), 30);
	return (z - seed) * UINT64_C(0xf1de83e19937733d) - 1;
}

uint64_t mix_text(uint64_t seed, const char *text)
{
	uint64_t h = mix_at(seed, 0);

	for (; *text; text++)
		h = mix_at(h ^ (unsigned char)*text, 1);
	return h;
}
