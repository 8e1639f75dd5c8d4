/* Carries out a schedule (schedule.h) on a cluster, step by step, and reports the outcome of each
 * step.
 *
 * Commands run as programs of their own, as if they were typed: `drover -c CLUSTER WORDS --yes`.
 * The first step that fails ends the schedule, since later steps would only fail for the same
 * reason.
 *
 * Threads: one.
 */
#ifndef DROVER_CONSOLE_TESTING_FAULTS_PLAY_H
#define DROVER_CONSOLE_TESTING_FAULTS_PLAY_H

#include "console/cli/command.h"
#include "console/testing/faults/schedule.h"

struct play_result {
	const struct schedule_step *step;
	uint64_t at_ms, took_ms; /* since the start */
	int code;		 /* enum exit_code: DONE, FAILED, VIOLATION, INTERRUPTED */
	char detail[300];
};

/* `cli` is connected to the cluster, or can be. Returns the first code that is not EXIT_DONE. */
int play_schedule(struct cli *cli, const struct schedule *s,
		  void (*tell)(void *ctx, const struct play_result *result), void *ctx);

/* Ends all faults, and resumes and starts all nodes, whatever their state. Returns false if some
 * node did not come back. */
bool play_put_right(struct cli *cli);

#endif
