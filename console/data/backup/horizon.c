#include "console/data/backup/horizon.h"

/* Two entries are more than this many microseconds apart, unless timestamps have stalled because
 * the clock was set back. */
#define STEP_US 20

/* Whether the time is one microsecond after that of the previous transaction. Entries of other
 * namespaces between them, which are not passed to this module, may have used up some
 * microseconds. */
static bool stands_still(const struct horizon *h, uint64_t seq, uint64_t time_us)
{
	return h->last_us && seq > h->seq &&
	       time_us <= h->last_us + 1 + STEP_US * (seq - h->seq - 1);
}

enum horizon_side horizon_look(struct horizon *h, uint64_t seq, uint64_t time_us)
{
	bool still = stands_still(h, seq, time_us);

	h->seq = seq;
	h->last_us = time_us;
	/* If TIME is not in the past, everything in the log was acknowledged before it. */
	if (!h->time_us || time_us <= h->time_us || h->time_us >= h->now_us)
		return HORIZON_IN;
	if (!h->first_us)
		h->first_us = time_us;
	if (h->first_us > h->now_us)
		return HORIZON_BEFORE;
	if (time_us - h->first_us > h->first_us - h->time_us)
		return HORIZON_PAST;
	return still ? HORIZON_BEFORE : HORIZON_PERHAPS;
}
