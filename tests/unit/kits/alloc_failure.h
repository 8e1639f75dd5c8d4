/* Makes memory allocations fail on request.
 *
 * The unit tests are linked with wrapped versions of malloc, calloc and realloc (Makefile), which
 * drover's own code calls; allocations inside libraries are not counted. Any single call can be
 * made to fail. A test that lets the first call fail, then the second, and so on until the
 * operation makes no more calls, has covered every path without memory.
 *
 * Threads: counts and failures belong to the calling thread.
 */
#ifndef DROVER_TESTS_UNIT_KITS_ALLOC_FAILURE_H
#define DROVER_TESTS_UNIT_KITS_ALLOC_FAILURE_H

/* The `after`-th (0: the next) allocation of this thread fails, once. */
void alloc_failure_at(unsigned after);
/* Disarms the failure and returns whether it has happened. */
bool alloc_failure_end(void);

/* Excludes allocations of the test's own helpers from the count until go_on. Calls nest. */
void alloc_failure_pause(void);
void alloc_failure_go_on(void);

#endif
