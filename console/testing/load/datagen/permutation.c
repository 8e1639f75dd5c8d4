#include "console/testing/load/datagen/permutation.h"

#include "console/testing/load/datagen/mix.h"

#include <assert.h>
#include <math.h>

#define ROUNDS 6

void permutation_init(struct permutation *p, uint64_t seed, uint64_t last)
{
	/* sqrt is rounded correctly everywhere. */
	uint64_t low = (uint64_t)sqrt((double)last);

	if (low == 0)
		low = 1;
	if (low > UINT32_MAX)
		low = UINT32_MAX;
	*p = (struct permutation){seed, last, last / low + 1, low};
}

static uint64_t scramble(const struct permutation *p, uint64_t x)
{
	uint64_t high = x / p->low, low = x % p->low;

	for (unsigned i = 0; i < ROUNDS; i += 2) {
		high += mix_below(mix_at(p->seed + i, low), p->high);
		high -= high >= p->high ? p->high : 0;
		low += mix_below(mix_at(p->seed + i + 1, high), p->low);
		low -= low >= p->low ? p->low : 0;
	}
	return high * p->low + low;
}

static uint64_t unscramble(const struct permutation *p, uint64_t x)
{
	uint64_t high = x / p->low, low = x % p->low;

	for (unsigned i = ROUNDS; i > 0; i -= 2) {
		low += p->low - mix_below(mix_at(p->seed + i - 1, high), p->low);
		low -= low >= p->low ? p->low : 0;
		high += p->high - mix_below(mix_at(p->seed + i - 2, low), p->high);
		high -= high >= p->high ? p->high : 0;
	}
	return high * p->low + low;
}

uint64_t permutation_at(const struct permutation *p, uint64_t place)
{
	assert(place <= p->last);
	do
		place = scramble(p, place);
	while (place > p->last);
	return place;
}

uint64_t permutation_find(const struct permutation *p, uint64_t number)
{
	assert(number <= p->last);
	do
		number = unscramble(p, number);
	while (number > p->last);
	return number;
}
