/* Runs the workers of a load test as processes of this machine, each `drover load worker …`.
 *
 * They are brought together by a coordinator (coordinator.h) on loopback. One that is killed is
 * started again, up to RUN_RESTARTS_MAX times, and goes on where it was. One that ends with an
 * error of its own is not: it would fail again. When this process ends, however it does, so do
 * they.
 *
 * Threads: call it from the main thread; the workers live as long as it.
 */
#ifndef DROVER_CONSOLE_TESTING_LOAD_RUN_RUN_H
#define DROVER_CONSOLE_TESTING_LOAD_RUN_RUN_H

#include "console/testing/load/result/limits.h"

#define RUN_RESTARTS_MAX 3
#define RUN_ARGUMENTS_MAX 64

struct run_options {
	/* What all workers get: "--schema", "x.yaml" … without those that differ. Ends with NULL.
	 */
	const char *const *arguments;
	uint32_t workers_n;
	const char *source;
	const char *results_dir;
	bool appends; /* the arguments have --append */
	const char
		*listen; /* of the coordinator; NULL: 9090 of this machine, or the next free port */
	uint32_t interval_ms;
	uint64_t rows; /* to be written in all; 0: unknown */
	const struct limits *limits;
	bool (*stopped)(void); /* as cli_interrupted: whether to stop the workers */
	void (*go_on)(void);   /* as cli_go_on: clears ^C for an orderly shutdown */
};

/* *ret_aggregate also has the workers that failed. *ret_stopped: it was ended early, and the
 * aggregate is what there is. ERR_REFUSED: a test is running that uses the
 * directory. */
int run_local(const struct run_options *o, struct aggregate **ret_aggregate, bool *ret_stopped,
	      struct err *e);

#endif
