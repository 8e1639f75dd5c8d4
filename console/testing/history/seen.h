/* Remembers which configurations a search has seen: a set of placed items and some additional
 * value.
 *
 * A set is represented by a hash of 128 bits, as in Zobrist tables: adding or removing an item is
 * one xor. A configuration therefore takes 16 bytes, whatever its size. The table uses open
 * addressing. It doubles until that would exceed its limit; then it accepts no more entries.
 *
 * Threads: one.
 */
#ifndef DROVER_CONSOLE_TESTING_HISTORY_SEEN_H
#define DROVER_CONSOLE_TESTING_HISTORY_SEEN_H

#include <stddef.h>
#include <stdint.h>

struct seen_hash {
	uint64_t a, b; /* both 0: the empty set */
};

/* Adds `what` to the set, or removes it if it is there. */
struct seen_hash seen_with(struct seen_hash h, uint64_t what);

struct seen {
	struct seen_hash *slots;
	size_t n, slots_n, slots_max;
};

/* false: no memory. */
bool seen_init(struct seen *s, uint64_t memory_bytes);
void seen_done(struct seen *s); /* also for a zeroed one */

enum seen_found { SEEN_NEW, SEEN_BEFORE, SEEN_FULL };
/* Adds the configuration if it is new. */
enum seen_found seen_add(struct seen *s, struct seen_hash h);
bool seen_has(const struct seen *s, struct seen_hash h);

#endif
