/* Measures one round of a crew from the thread that started it: prints a line for each interval,
 * sends it to the coordinator, looks for outages, and sums up at the end.
 *
 * Threads: one.
 */
#ifndef DROVER_CONSOLE_TESTING_LOAD_RUN_CREW_WATCH_H
#define DROVER_CONSOLE_TESTING_LOAD_RUN_CREW_WATCH_H

#include "console/testing/load/run/crew.h"

struct crew_watch;

/* Errors are added to `r` as they come. NULL: no memory. */
struct crew_watch *crew_watch_new(struct crew *c, struct result *r);
void crew_watch_free(struct crew_watch *w);

/* Returns when all members have ended, and appends what they did to the phase. */
void crew_watch_run(struct crew_watch *w, struct result_phase *phase);

#endif
