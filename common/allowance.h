/* The time and memory that the statement on the current thread may still use.
 *
 * Whoever plans or executes a statement begins an allowance. Code that may work long or hold much
 * memory for it reports that here, however deep it is called, and gives up when the allowance has
 * ended. An allowance never recovers, and its owner must then discard the statement's result: code
 * that gave up may have returned anything. Without an allowance, as when a follower applies the
 * log, everything is granted.
 *
 * Work is counted in steps of roughly a nanosecond, such as reading a byte. The count only decides
 * how often the owner is asked whether the statement should stop.
 *
 * Threads: an allowance belongs to the thread that began it.
 */
#ifndef DROVER_COMMON_ALLOWANCE_H
#define DROVER_COMMON_ALLOWANCE_H

#include "common/err.h"

#include <stddef.h>
#include <stdint.h>

#define ALLOWANCE_STEPS 65536 /* between two calls of `should_stop` */

enum allowance_state {
	ALLOWANCE_OPEN,
	ALLOWANCE_STOPPED,   /* its owner said so: the statement is late or cancelled */
	ALLOWANCE_NO_MEMORY, /* it has exceeded the limit */
	ALLOWANCE_NO_DISK,   /* there is no space for its temporary files */
};

struct allowance {
	/* Set by the owner. Both may be NULL. */
	bool (*should_stop)(struct allowance *a);
	void (*on_end)(struct allowance *a);

	enum allowance_state state;
	int64_t steps_left;
	int64_t used_bytes, max_bytes; /* used: negative if it has freed older memory */
	struct allowance *outer;
};

extern thread_local struct allowance *allowance_current; /* NULL: none */

/* Any thread: from now on the limit is read from *max_bytes. Until then there is none. */
void allowance_follow_setting(const _Atomic uint64_t *max_bytes);

/* They nest: an inner allowance replaces the outer one until it is done. */
void allowance_begin(struct allowance *a);
void allowance_done(struct allowance *a);
/* Only the first reason counts. */
void allowance_end(struct allowance *a, enum allowance_state reason);
/* The error for an allowance that has ended for lack of memory or disk space. */
int allowance_error(const struct allowance *a, struct err *e);

bool allowance_check(struct allowance *a); /* for allowance_spend() */

/* false: give up. */
static inline bool allowance_spend(size_t steps)
{
	struct allowance *a = allowance_current;

	return !a || (a->steps_left -= (int64_t)steps) >= 0 || allowance_check(a);
}

/* Counts memory that is held from now on, or freed if `bytes` is negative. false: give up. The
 * memory is counted in either case. */
static inline bool allowance_hold(int64_t bytes)
{
	struct allowance *a = allowance_current;

	if (a && (a->used_bytes += bytes) > a->max_bytes)
		allowance_end(a, ALLOWANCE_NO_MEMORY);
	return !a || a->state == ALLOWANCE_OPEN;
}

/* The same for something that grows and shrinks. *held_bytes is what was counted for it so far. */
static inline bool allowance_resize(size_t *held_bytes, size_t bytes)
{
	int64_t more = (int64_t)bytes - (int64_t)*held_bytes;

	*held_bytes = bytes;
	return allowance_hold(more);
}

#endif
