/* Stands in for preadv2() in all unit tests, since a test cannot decide what the system keeps in
 * its cache. Only agent/store/sqlite/prefetch.c calls that function. Threads: one while reads fail.
 */
#ifndef DROVER_TESTS_UNIT_KITS_COLD_DISK_H
#define DROVER_TESTS_UNIT_KITS_COLD_DISK_H

#include <stdint.h>

/* From now on, this share of the reads that must not wait fails with EAGAIN. Some of the
 * others return nothing, as in Linux 5.9 and 5.10. */
void cold_disk_set(unsigned percent, uint64_t seed);
/* How many have failed since the last call. */
unsigned cold_disk_misses(void);

#endif
