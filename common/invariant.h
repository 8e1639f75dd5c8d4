/* INVARIANT(condition) checks a rule that a header states, in builds for testing.
 *
 * It is active with a sanitizer and with -DDROVER_INVARIANTS. Otherwise the condition is compiled
 * but not evaluated, so it may be expensive, and must have no side effects. A failure prints what
 * assert() does, and aborts.
 *
 * Threads: any.
 */
#ifndef DROVER_COMMON_INVARIANT_H
#define DROVER_COMMON_INVARIANT_H

#include <stdio.h>
#include <stdlib.h>

#if defined(DROVER_INVARIANTS) || defined(__SANITIZE_ADDRESS__) || defined(__SANITIZE_THREAD__)
#define INVARIANTS_ON 1
#elif defined(__has_feature)
#if __has_feature(address_sanitizer) || __has_feature(thread_sanitizer)
#define INVARIANTS_ON 1
#endif
#endif
#ifndef INVARIANTS_ON
#define INVARIANTS_ON 0
#endif

#define INVARIANT(condition)                                                                       \
	do {                                                                                       \
		if (INVARIANTS_ON && !(condition)) {                                               \
			fprintf(stderr, "%s:%d: %s: Assertion `%s' failed.\n", __FILE__, __LINE__, \
				__func__, #condition);                                             \
			abort();                                                                   \
		}                                                                                  \
	} while (0)

#endif
