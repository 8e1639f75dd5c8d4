/* What a worker has measured while filling, kept for the one that takes over if it is killed. Only
 * for workers without a coordinator, which would know it otherwise.
 *
 * The result of a worker that was restarted then covers the whole filling: counts and latencies of
 * all its processes, and the time that they were at work. What was measured since the last note
 * is lost with the process; the rows themselves are counted all the same (progress.h).
 *
 * Threads: one.
 */
#ifndef DROVER_CONSOLE_LOAD_RUN_PARTIAL_H
#define DROVER_CONSOLE_LOAD_RUN_PARTIAL_H

#include "console/load/run/result.h"

struct partial {
	char path[4096];
	struct result *before; /* of earlier processes; NULL: this is the first */
	const struct result *now;
};

/* `now` is the result under way; it must outlive the partial one. */
int partial_open(struct partial *p, const char *metrics, const struct result *now, struct err *e);
/* Reads what earlier processes have left, or forgets it. */
void partial_resume(struct partial *p);
void partial_forget(struct partial *p);
/* Notes how far the filling is. A failure does not matter. */
void partial_save(const struct partial *p, const struct result_phase *so_far);
/* Adds what was before to the result. */
void partial_add(const struct partial *p, struct result *r);
void partial_done(struct partial *p);

#endif
