/* Drives the operations of the mixed phase: as fast as possible or at --rate for --duration, or for
 * that long at each rate of the stages (stages.h). What the operations are is the caller's affair.
 *
 * Operations that are late are started until shortly after the duration is over; the rest count as
 * not started. What a warm-up could not start is dropped.
 *
 * A worker that was restarted runs only what is left of the duration. A stage that a worker did not
 * complete is repeated by all.
 */
#ifndef DROVER_CONSOLE_TESTING_LOAD_RUN_DRIVE_H
#define DROVER_CONSOLE_TESTING_LOAD_RUN_DRIVE_H

#include "console/testing/load/run/crew.h"
#include "console/testing/load/run/partial.h"

struct drive {
	const struct worker_options *options;
	struct join *join; /* NULL: no coordinator */
	struct partial *partial;
	/* As in struct crew: */
	const struct source_kind *source;
	const struct crew_kind *kinds;
	uint32_t kinds_n;
	bool at_most_once;
	int (*prepare)(struct crew_member *m, void *unused, struct err *e);
	void *ctx;
	/* Does and counts one operation, and sets *now_us to its end. A failure ends the run. */
	int (*operate)(struct crew_member *m, uint64_t planned_us, uint64_t *now_us, struct err *e);
};

/* Adds to r->mixed and the errors of r. Errors: those of `operate` and crew_run; ERR_UNREACHABLE:
 * the stages cannot go on without the coordinator or another worker. */
int drive_run(const struct drive *d, struct result *r, struct err *e);

#endif
