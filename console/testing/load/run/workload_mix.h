/* Runs the operations of a workload file as the mixed phase, in place of mix.h.
 *
 * An operation whose outcome is unknown counts as failed and is not repeated. One that misses a row
 * it expects counts as failed too; the others go on, and the run fails at its end.
 */
#ifndef DROVER_CONSOLE_TESTING_LOAD_RUN_WORKLOAD_MIX_H
#define DROVER_CONSOLE_TESTING_LOAD_RUN_WORKLOAD_MIX_H

#include "console/testing/load/run/mix.h"

/* As mix_run, with m->options->mix.workload. */
int workload_mix_run(const struct mix *m, struct result *r, struct err *e);

#endif
