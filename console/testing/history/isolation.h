/* What an isolation level promises about one read of a transaction on lists. A list is a row, and
 * an empty list is an absent row.
 *
 * Below SERIALIZABLE, a transaction is a sequence of points in time: its steps, then its commit. An
 * append extends the latest committed list and becomes visible to others at the commit. A read
 * returns a committed list that was the latest one during a span of these points:
 *
 *                   READ COMMITTED            REPEATABLE READ
 *   plain read      at its statement          at the first plain read; until the commit if the row
 *                                             exists and the next step on it is an append
 *   locking read    at its step; until the    from its step until the commit
 *                   commit if the row exists
 *
 * A read that follows the transaction's own append to the list sees that row, at every level.
 * At SERIALIZABLE, and in a history without a level, everything happens at the commit.
 *
 * Threads: pure.
 */
#ifndef DROVER_CONSOLE_TESTING_HISTORY_ISOLATION_H
#define DROVER_CONSOLE_TESTING_HISTORY_ISOLATION_H

#include "console/testing/history/operation.h"

static inline bool isolation_is_serial(const struct history *h)
{
	return h->isolation == HISTORY_NO_ISOLATION || h->isolation == HISTORY_SERIALIZABLE;
}

/* Points are numbers of steps; o->count is the commit. from <= until. */
struct read_span {
	uint32_t from, until;
};

/* `step` must be a read of a transaction whose outcome is ok. */
struct read_span isolation_read_span(const struct history *h, const struct operation *o,
				     uint32_t step);

#endif
