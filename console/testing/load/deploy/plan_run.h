/* Runs a load test in containers of this machine, from the first to the last: makes its files in
 * a directory, starts them with Compose, shows how it goes, and takes them down again.
 *
 * The workers' results are in the results directory afterwards, where aggregate_read finds them.
 *
 * Threads: call it from the main thread.
 */
#ifndef DROVER_CONSOLE_TESTING_LOAD_DEPLOY_PLAN_RUN_H
#define DROVER_CONSOLE_TESTING_LOAD_DEPLOY_PLAN_RUN_H

#include "console/testing/load/deploy/plan.h"

struct plan_run_options {
	const struct plan_options
		*plan;		 /* `results` is set here; `listen` as the user gave it, or NULL */
	const char *results_dir; /* is there, without results of an earlier test */
	const char *output_dir;	 /* for the files; NULL: RESULTS/containers */
	bool keep;		 /* the containers stay */
	bool (*stopped)(void);	 /* as cli_interrupted: whether to stop the workers */
	void (*go_on)(void);	 /* as cli_go_on: clears ^C for an orderly shutdown */
};

/* Whether the options make a plan, and there are an engine, Compose and the workers' image; changes
 * nothing. ERR_NOT_FOUND: the text says what is missing, how to get it, and what to do without. */
int plan_run_check(const struct plan_options *o, struct err *e);

/* Call plan_run_check first. *ret_stopped: it was ended early, and the results are what there is.
 * What happens is told on stderr. ERR_IO: the containers could not be started. */
int plan_run(const struct plan_run_options *o, bool *ret_stopped, struct err *e);

#endif
