/* The seed of a random test when none is given. It is fixed, so that every run of a commit tries
 * the same cases. `make long` sets THOROUGH and tries new ones each time. */
#ifndef DROVER_TESTS_UNIT_KITS_SEED_H
#define DROVER_TESTS_UNIT_KITS_SEED_H

#include <stdint.h>
#include <stdlib.h>
#include <time.h>

static inline uint64_t default_seed(void)
{
	return getenv("THOROUGH") ? (uint64_t)time(NULL) : 1;
}

#endif
