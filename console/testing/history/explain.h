/* Decides whether some of the given changes, each applied completely or not at all, add up to a
 * given difference.
 *
 * A change moves an amount from one place (an account, numbered from 0) to another, or adds it to a
 * place from nowhere (a counter has one place). Equal changes are grouped. The search is
 * depth-first, place by place. The remaining changes limit what each place can still reach, which
 * prunes the search; combinations that have failed are remembered. Every step counts against the
 * given limit.
 *
 * Threads: one.
 */
#ifndef DROVER_CONSOLE_TESTING_HISTORY_EXPLAIN_H
#define DROVER_CONSOLE_TESTING_HISTORY_EXPLAIN_H

#include "common/err.h"

#include <stddef.h>
#include <stdint.h>

#define EXPLAIN_NOWHERE UINT32_MAX

struct explain_change {
	uint32_t from; /* EXPLAIN_NOWHERE: only `to` changes */
	uint32_t to;
	int64_t amount;	 /* may be negative */
	uint32_t number; /* how many equal ones; the caller passes 1 */
};

enum explained { EXPLAINED, EXPLAINED_NOT, EXPLAINED_BOUND };

/* Reorders and groups the changes. Subtracts the steps that it used. ERR_NOMEM. */
int explain(struct explain_change *changes, size_t n, const int64_t *difference, uint32_t places,
	    uint64_t *steps_left, uint64_t memory_bytes, enum explained *ret_explained,
	    struct err *e);

/* Only computes the limits of one place: the minimum and maximum that the changes can add up to. */
void explain_range(const struct explain_change *changes, size_t n, uint32_t place, int64_t *ret_low,
		   int64_t *ret_high);

#endif
