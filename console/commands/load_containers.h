/* What `drover load run` does without --local and --connection-string: a database and its workers
 * in containers of this machine. */
#ifndef DROVER_CONSOLE_COMMANDS_LOAD_CONTAINERS_H
#define DROVER_CONSOLE_COMMANDS_LOAD_CONTAINERS_H

#include "console/cli/command.h"
#include "console/load/deploy/plan.h"
#include "console/load/run/aggregate.h"

/* `cli` has the flags of `load run`; results go to its --results-dir. As run_local. */
int load_in_containers(struct cli *cli, const struct plan_options *plan,
		       struct aggregate **ret_aggregate, bool *ret_stopped, struct err *e);

#endif
