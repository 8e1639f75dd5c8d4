/* Random order without repeats: a permutation of the numbers from 0 to `last`, any size, without a
 * table. Each number is split into two digits of a mixed base, which a Feistel network with modular
 * addition scrambles; results above `last` are scrambled again (Black, Rogaway: Ciphers with
 * Arbitrary Finite Domains, 2002). Not for secrets. Pure. */
#ifndef DROVER_CONSOLE_TESTING_LOAD_DATAGEN_PERMUTATION_H
#define DROVER_CONSOLE_TESTING_LOAD_DATAGEN_PERMUTATION_H

#include <stdint.h>

struct permutation {
	uint64_t seed;
	uint64_t last;
	uint64_t high, low; /* bases of the two digits; high * low > last */
};

void permutation_init(struct permutation *p, uint64_t seed, uint64_t last);
/* Returns the number at a position, from 0 to last, in the random order. */
uint64_t permutation_at(const struct permutation *p, uint64_t place);
/* The inverse: returns the position of a number from 0 to last. */
uint64_t permutation_find(const struct permutation *p, uint64_t number);

#endif
