/* What a worker has measured so far, saved every second for the process that takes over if it is
 * killed.
 *
 * The result of a worker that was restarted then covers all its processes, and lists the restart.
 * What was measured since the last save is lost with the process; the rows themselves are counted
 * all the same (progress.h).
 *
 * If there are other workers, the test has continued while this one was down: that time counts as
 * part of the phase, and the mixed phase is continued. A worker that runs alone, or comes back much
 * later, counts only its time at work, and begins the mixed phase anew.
 *
 * Threads: one.
 */
#ifndef DROVER_CONSOLE_TESTING_LOAD_RUN_PARTIAL_H
#define DROVER_CONSOLE_TESTING_LOAD_RUN_PARTIAL_H

#include "console/testing/load/result/result.h"

struct partial {
	char path[4096];
	struct result *before; /* of earlier processes; NULL: this is the first */
	const struct result *now;
	bool mixing; /* set by the worker: the filling is over */
};

/* `metrics` is the path of the worker's result file, beside which the measurements are saved. `now`
 * is the result under way; it must outlive *p. */
int partial_open(struct partial *p, const char *metrics, const struct result *now, struct err *e);
/* Reads what earlier processes have left, and notes the restart. */
void partial_resume(struct partial *p, uint32_t worker, bool among_others);
void partial_forget(struct partial *p);
/* How much of the mixed phase is over. */
uint64_t partial_mixed_ms(const struct partial *p);
/* Saves the result under way, with `so_far` (may be NULL) appended to its present phase. A failure
 * does not matter. */
void partial_save(const struct partial *p, const struct result_phase *so_far);
/* Adds the measurements of the worker's earlier processes to the result. */
void partial_add(const struct partial *p, struct result *r);
void partial_done(struct partial *p);

#endif
