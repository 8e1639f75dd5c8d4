/* Histories for tests: written by hand, or generated at random from a correct database, with
 * operations that overlap, fail or have an unknown outcome. */
#ifndef DROVER_TESTS_UNIT_KITS_HISTORY_KIT_H
#define DROVER_TESTS_UNIT_KITS_HISTORY_KIT_H

#include "console/testing/history/operation.h"
#include "console/testing/history/verdict.h"

/* splitmix64 */
uint64_t kit_next(uint64_t *random);
uint64_t kit_below(uint64_t *random, uint64_t n);

/* Parses a history file's text that has ' instead of ". "(KIND)" alone as the first line stands for
 * a plain header. Asserts that it is valid. */
struct history *kit_history(const char *text);

/* Asserts the verdict on this text and its anomaly (NULL: none). Prints the explanation
 * otherwise. */
void kit_expect(const char *text, enum verdict verdict, const char *anomaly);

/* The same for an existing history, which is freed. `what` is printed on failure. */
void kit_judge(struct history *take_history, enum verdict verdict, const char *anomaly,
	       const char *what, uint64_t seed);

struct kit_options {
	enum history_kind kind;
	uint64_t seed;
	uint32_t processes;
	uint32_t operations;
	uint32_t keys;		  /* number of registers, lists, sets, counters or accounts */
	uint32_t values;	  /* registers: values are below this; 0: every value is new */
	uint32_t unknown_percent; /* unknown outcomes; half of them are executed, some late */
	uint32_t fail_percent;
	uint32_t loose_percent; /* session and stale reads, which return the current state */
	uint32_t list_max;	/* length at which a list or set is replaced by a new one; 0: 40 */
};
struct history *kit_random(const struct kit_options *o);

#endif
