/* Finds the outages of a load: times in which requests were waiting and none succeeded.
 *
 * Such a silence is an outage if it lasts at least OUTAGE_US, and at least OUTAGE_FACTOR times as
 * long as a request takes otherwise, so that slow queries are no outages. It is as exact as the
 * calls of outages_look are frequent.
 *
 * Times count from the beginning of the measurement. A zeroed struct is ready. Threads: one.
 */
#ifndef DROVER_CONSOLE_TESTING_LOAD_RESULT_OUTAGES_H
#define DROVER_CONSOLE_TESTING_LOAD_RESULT_OUTAGES_H

#include "console/testing/load/result/result_phase.h"

#define OUTAGE_US 1000000
#define OUTAGE_FACTOR 10
#define OUTAGES_MAX 256 /* with more, the shortest outage is counted but not listed */

struct outages {
	uint64_t successes;
	uint64_t now_us;
	uint32_t waiting, most_waiting;
	uint64_t waited_us; /* by all requests together */
	bool silent;
	struct outage {
		uint64_t from_us, to_us;
		uint64_t waited_us;
	} present, long_ones[OUTAGES_MAX];
	size_t long_n;
	uint64_t omitted;
};

/* `successes`: how many there have been in all. `waiting`: requests under way. */
void outages_look(struct outages *o, uint64_t now_us, uint64_t successes, uint32_t waiting);
/* Length of the present silence. */
uint64_t outages_silent_us(const struct outages *o);
/* Adds the outages so far to the phase's events, also one that has not ended. */
void outages_put(const struct outages *o, uint32_t worker, struct result_phase *p);

#endif
