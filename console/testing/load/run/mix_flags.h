/* The flags of the mixed phase, which `drover load run` and `drover load worker` have alike. */
#ifndef DROVER_CONSOLE_TESTING_LOAD_RUN_MIX_FLAGS_H
#define DROVER_CONSOLE_TESTING_LOAD_RUN_MIX_FLAGS_H

#include "console/cli/command.h"
#include "console/testing/load/run/worker.h"

/* Reads all but the workload file. ERR_INVALID: the text says which flag is wrong, or would have no
 * effect. */
int mix_flags_read(const struct cli *cli, struct worker_mix *ret_mix, struct err *e);

#endif
