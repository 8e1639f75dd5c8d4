/* Keeps the newest items of a sequence, each with the time when it became known. There are limits
 * for their number and total size; beyond them the oldest items are dropped. The newest one always
 * stays.
 *
 * Threads: one.
 */
#ifndef DROVER_CONSOLE_WATCH_MODEL_RING_H
#define DROVER_CONSOLE_WATCH_MODEL_RING_H

#include <stddef.h>
#include <stdint.h>

struct ring_slot {
	uint64_t at_us;
	void *item;
	size_t bytes;
};

struct ring {
	struct ring_slot *slots;
	size_t max, first, n;
	size_t bytes, bytes_max;
	uint64_t pushed;	 /* total number of items ever added */
	void (*end)(void *item); /* frees an item */
};

/* false: no memory */
bool ring_init(struct ring *r, size_t max, size_t bytes_max, void (*end)(void *item));
void ring_done(struct ring *r);

/* at_us must not decrease. */
void ring_push(struct ring *r, uint64_t at_us, void *take_item, size_t bytes);
/* Like ring_push, but at_us may be any time: the item is inserted in order of time. */
void ring_insert(struct ring *r, uint64_t at_us, void *take_item, size_t bytes);
void ring_remove(struct ring *r, size_t i);
/* Returns item i < r->n; 0 is the oldest. */
void *ring_item(const struct ring *r, size_t i);
/* Number of items up to and including at_us. */
size_t ring_until(const struct ring *r, uint64_t at_us);

#endif
