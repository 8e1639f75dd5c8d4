/* Shows on stderr how a load test goes, until its end: one line for all workers each interval,
 * which on a terminal takes the place of the one before, and what the coordinator has to say.
 *
 * Threads: one.
 */
#ifndef DROVER_CONSOLE_TESTING_LOAD_RUN_WATCH_H
#define DROVER_CONSOLE_TESTING_LOAD_RUN_WATCH_H

#include "console/testing/load/run/coordinator.h"

struct watch_options {
	struct coordinator *coordinator;
	uint32_t interval_ms;
	uint64_t rows; /* to be written in all; 0: unknown */
	/* Called a few times a second. Returns false to end the watch early. */
	bool (*goes_on)(void *ctx);
	void *ctx;
};

void watch(const struct watch_options *o);

/* The line for what happened between two states of the same workers; "" if none has reported.
 * `before` may be NULL. */
void watch_line(const struct aggregate *before, const struct aggregate *now, uint64_t wall_ms,
		uint64_t rows, char *ret_text, size_t size);

#endif
