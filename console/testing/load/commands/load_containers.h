/* What `drover load run` does without --local and --connection-string: a database and its workers
 * in containers of this machine. */
#ifndef DROVER_CONSOLE_TESTING_LOAD_COMMANDS_LOAD_CONTAINERS_H
#define DROVER_CONSOLE_TESTING_LOAD_COMMANDS_LOAD_CONTAINERS_H

#include "console/cli/command.h"
#include "console/testing/load/deploy/plan.h"
#include "console/testing/load/result/aggregate.h"

/* Rows of the flag table of `load run`. */
#define LOAD_CONTAINER_FLAGS                                                                 \
	{"keep", 0, FLAG_BOOL, NULL, NULL, "keep the containers"},                           \
		{"output-dir", 0,    FLAG_TEXT,                                              \
		 "DIR",	       NULL, "for the Compose files (default: RESULTS/containers)"}, \
	{                                                                                    \
		"platform", 'p', FLAG_TEXT, "NAME", NULL,                                    \
			"docker-compose; for kubernetes use 'load generate'"                 \
	}

/* For a run without containers. ERR_INVALID: one of these flags was given, or one of PLAN_FLAGS
 * that only affects containers, such as --memory-limit. */
int load_reject_container_flags(const struct cli *cli, struct err *e);

/* `cli` has the flags of `load run`; results go to its --results-dir. As run_local. */
int load_in_containers(struct cli *cli, const struct plan_options *plan,
		       struct aggregate **ret_aggregate, bool *ret_stopped, struct err *e);

#endif
