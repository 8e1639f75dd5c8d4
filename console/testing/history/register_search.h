/* Decides whether the operations of one register can be put into an order that explains their
 * results.
 *
 * This is the search of Wing and Gong ("Testing and Verifying Concurrent Objects", 1993) with
 * Lowe's memory of configurations ("Testing for Linearizability", 2017). Operations are placed one
 * by one. An operation can be placed only if no other unplaced operation was over before it began.
 * A configuration (the set of placed operations, and the value) that was seen before is not
 * searched again (seen.h).
 *
 * These rules make the search fast without missing an order:
 *   - a read that returns the current value is placed at once, since it cannot prevent anything;
 *   - the current value is not overwritten while an operation that read it is unplaced and no
 *     remaining write can restore it;
 *   - a write that produces the value needed by the operation that ends next is tried first;
 *   - an operation of unknown outcome is dropped once nobody can notice whether it was done: when
 *     all operations that read its value, or that found a value different from it, are placed. If
 *     its value was read and no other operation wrote it, it was done, before the first of those
 *     reads was over. This is repeated, because a reader of the value may itself be of unknown
 *     outcome.
 *
 * A step is one configuration tried, or a few entries of the list of open operations examined.
 * Counting the entries too makes the limit of steps bound the work even when many operations are
 * open at once.
 *
 * Threads: one.
 */
#ifndef DROVER_CONSOLE_TESTING_HISTORY_REGISTER_SEARCH_H
#define DROVER_CONSOLE_TESTING_HISTORY_REGISTER_SEARCH_H

#include "common/err.h"

#include <stdint.h>

enum register_kind {
	REGISTER_READ,	/* returned `value` */
	REGISTER_WRITE, /* wrote `value` */
	REGISTER_CAS,	/* found `expected`, wrote `value` */
	REGISTER_OTHER, /* a cas that found a value other than `expected` */
};

struct register_op {
	uint8_t kind;	    /* enum register_kind */
	bool optional;	    /* outcome unknown: WRITE, CAS */
	uint32_t invoked;   /* events; operations are sorted by this */
	uint32_t completed; /* ignored if optional */
	uint32_t value;
	uint32_t expected;
	uint32_t source; /* for the caller's use */
};

enum register_found { REGISTER_LINEARIZABLE, REGISTER_NOT, REGISTER_STEPS, REGISTER_MEMORY };

struct register_bounds {
	uint64_t *steps_left; /* decreased by the search */
	uint64_t memory_bytes;
};

/* ret_order may be NULL or has room for n operations. If there is an order, it receives
 * *ret_order_n of them; some optional ones may be missing. ERR_NOMEM. */
int register_search(const struct register_op *ops, uint32_t n, uint32_t initial,
		    const struct register_bounds *bounds, enum register_found *ret_found,
		    uint32_t *ret_order, uint32_t *ret_order_n, struct err *e);

#endif
